import type { Status } from "../../../cli/status/status";
import { clusterStatus } from "../../../lab/pulumi";
import { eventually } from "../support/eventually";
import { stackedCluster } from "../support/suite/stackedCluster";
import { suite } from "../support/suite/suites";

const stacked = suite("stacked");

const onAll = (hosts: readonly string[], command: string): Promise<unknown> =>
  Promise.all(hosts.map((host) => stacked.outputOf(host, command)));

/** Waits until `npm run status` has checked everything, and shows exactly these problems. */
async function expectProblems(when: string, problems: readonly unknown[]): Promise<void> {
  const begin = Date.now();
  const { status, seconds } = await eventually(150, async () => {
    const { code, stdout, seconds } = await clusterStatus(stacked.lab, ["--json"]);
    const status = JSON.parse(stdout) as Status;
    const found = status.problems.map(({ name, text }) => `${name}: ${text}`);
    expect([code, found, status.unchecked]).toEqual([problems.length === 0 ? 0 : 1, problems, []]);
    return { status, seconds };
  });
  const after = ((Date.now() - begin) / 1000).toFixed(0);
  console.log(`${when}: ${status.state} after ${after} s; the status took ${seconds.toFixed(1)} s`);
}

/** Causes a fault, expects its problems, and ends it in any case. Then the cluster must be healthy again. */
async function expectFault(
  name: string,
  fault: { readonly begin: () => Promise<unknown>; readonly end: () => Promise<unknown> },
  problems: readonly unknown[],
): Promise<void> {
  try {
    await fault.begin();
    await expectProblems(name, problems);
  } finally {
    await fault.end();
  }
  await expectProblems(`after ${name}`, []);
}

beforeAll(async () => {
  await stacked.ensureCluster();
  await stackedCluster(stacked).healthy();
});

describe("npm run status", () => {
  it("--probe passes in a healthy cluster", async () => {
    // The first backups may still be running.
    const { code, stdout, stderr, seconds } = await clusterStatus(stacked.lab, [
      "--probe",
      "--wait",
      "3m",
    ]);
    console.log(`with --probe: ${seconds.toFixed(1)} s\n${stderr}${stdout}`);
    expect([code, stdout]).toEqual([0, expect.stringMatching(/^ {2}probe +passed on cp\d$/m)]);
    expect(stdout).not.toContain("not checked");
  });

  // A control plane, and a worker, to which the status does not log in.
  it("names kubelets in a restart loop", () => {
    const hosts = ["cp2", "w1"];
    const [config, original] = ["/var/lib/kubelet/config.yaml", "/root/kubelet.scenario"];
    // The checkpoint of the CPU manager has another policy, so the kubelet ends after it has renewed its lease.
    const settings = String.raw`printf 'cpuManagerPolicy: static\nreservedSystemCPUs: "0"\n'`;
    const restart = "systemctl restart kubelet";
    return expectFault(
      "kubelets in a restart loop",
      {
        begin: () =>
          onAll(hosts, `cp -p ${config} ${original} && ${settings} >>${config} && ${restart}`),
        end: () => onAll(hosts, `mv ${original} ${config} && ${restart}`),
      },
      ["KubeletRestarting: the kubelet starts again and again on cp2, w1"],
    );
  });

  it("names a cluster without a CoreDNS pod", () => {
    const scale = (replicas: number): Promise<string> =>
      stacked.kubectl(`-n kube-system scale deployment coredns --replicas=${replicas}`);
    return expectFault("no CoreDNS pod", { begin: () => scale(0), end: () => scale(2) }, [
      "DnsDown: there is no CoreDNS pod",
    ]);
  });

  it("names a node without its pod network", () => {
    // With `OnDelete` the pods of the other nodes stay as they are.
    const patch = (type: string, affinity: object | null): Promise<string> => {
      const spec = { updateStrategy: { type }, template: { spec: { affinity } } };
      return stacked.kubectl(
        `-n kube-flannel patch daemonset kube-flannel-ds --type merge -p '${JSON.stringify({ spec })}'`,
      );
    };
    const matchFields = [{ key: "metadata.name", operator: "NotIn", values: ["w1"] }];
    const elsewhere = {
      nodeAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchFields }] },
      },
    };
    return expectFault(
      "a node without flannel",
      { begin: () => patch("OnDelete", elsewhere), end: () => patch("RollingUpdate", null) },
      ["NodeNetworkDown: kube-flannel-ds has no pod on w1"],
    );
  });
});
