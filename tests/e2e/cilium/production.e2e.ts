import { clusterStatus } from "../../../lab/pulumi";
import { expectBenchmarkPasses } from "../support/cluster/benchmark";
import { auditLog, hardened, runPrivileged, storedSecret } from "../support/cluster/hardening";
import { nodes } from "../support/cluster/nodes";
import { askServer } from "../support/cluster/podNetwork";
import { eventually } from "../support/eventually";
import { powerOff, powerOn } from "../support/faults/machines";
import { expectNoDrift } from "../support/hosts/drift";
import { expectClean, podNetworkTraces } from "../support/hosts/leftovers";
import { createSnapshot, restoring } from "../support/restore/backup";
import { pulumiFiles } from "../support/suite/pulumiFiles";
import { kubernetes, type Edit } from "../support/suite/stackFile";
import {
  allRolesWork,
  machines,
  three,
  threeMachines,
  virtualIp,
} from "../support/suite/threeMachines";

const password = "open-sesame";

function production(version: string, more?: Edit): Edit {
  return (stack) => {
    for (const edit of [threeMachines, hardened, kubernetes({ version }), more]) edit?.(stack);
    stack.config["kubeadm-ha:network"] = { cni: { plugin: "cilium" } };
    stack.config["kubeadm-ha:metricsServer"] = true;
    // It would weaken the profile.
    delete stack.config["kubeadm-ha:monitoring"];
  };
}

/** A pod that Pod Security accepts. */
const pod = (name: string, node: string): string => `---
apiVersion: v1
kind: Pod
metadata: {name: ${name}, labels: {role: ${name}}}
spec:
  nodeName: ${node}
  terminationGracePeriodSeconds: 1
  securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: web
      image: registry.lab/lab/web:1
      args: [serve]
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
`;

/** Nothing of it is on cp3, which loses its power. */
const workload = `${pod("server", "cp1")}${pod("friend", "cp2")}${pod("stranger", "cp2")}---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: server}
spec:
  podSelector: {matchLabels: {role: server}}
  ingress: [{from: [{podSelector: {matchLabels: {role: friend}}}]}]
`;

async function expectPolicy(): Promise<void> {
  expect(await eventually(90, () => askServer(three, "friend"))).toMatch(/^server /);
  await eventually(30, () =>
    expect(askServer(three, "stranger")).rejects.toThrow(/deadline exceeded|timeout/i),
  );
}

async function expectMetricsAndLogs(hosts: readonly string[]): Promise<void> {
  await eventually(180, async () => {
    const top = await three.kubectl("top nodes");
    for (const name of hosts) expect(top).toMatch(new RegExp(`^${name} +\\d+m `, "m"));
  });
  for (const name of hosts) {
    const logs = `-n kube-system logs --tail=1 kube-scheduler-${name}`;
    expect(await eventually(30, () => three.kubectl(logs))).not.toBe("");
  }
}

/** Creates a Secret, and looks for it in etcd and in the audit logs. */
async function expectSecretProtected(name: string, hosts: readonly string[]): Promise<void> {
  await three.kubectl(`create secret generic ${name} --from-literal=password=${password}`);
  const stored = await storedSecret(three, "cp1", "default", name);
  expect(stored).toMatch(/^k8s:enc:secretbox:/);
  expect(stored).not.toContain(password);
  const search = `grep '"verb":"create".*"resource":"secrets".*"name":"${name}"' ${auditLog} || true`;
  const found = await Promise.all(hosts.map((host) => three.outputOf(host, search)));
  expect(found.filter(Boolean)).toHaveLength(1);
}

/** @param moment the name of a new Secret. @param hosts those that are up. */
async function expectAllWorks(moment: string, hosts = machines): Promise<void> {
  await expectPolicy();
  await expectMetricsAndLogs(hosts);
  await expect(runPrivileged(three, "default", "agent")).rejects.toThrow(/violates PodSecurity/);
  await expectSecretProtected(moment, hosts);
}

/** `pulumi up`, which prints the pods and their warnings if it fails. */
async function up(what: string, edit: Edit): Promise<string> {
  three.writeStackFile(edit);
  try {
    const { output, seconds } = await three.pulumiUp();
    console.log(`${what}: ${seconds.toFixed(0)} s`);
    return output;
  } catch (error) {
    const kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf -n kube-system";
    const look = `${kubectl} get pods -o wide; ${kubectl} get events --field-selector type=Warning | tail -n 20`;
    console.log((await three.onHost("cp1", look)).stdout);
    throw error;
  }
}

beforeAll(async () => {
  three.writeStackFile(production("1.37.1"));
  await three.freshHosts();
  expect(await up("created", production("1.37.1"))).not.toContain("weakens");
  await three.kubectl("apply -f -", { input: workload });
});

afterAll(() => three.removeHosts());

describe("three machines with Cilium, metrics-server and the hardened profile", () => {
  it("enforce a policy and Pod Security, have metrics and logs, and protect Secrets", async () => {
    await expectAllWorks("first");
    await expectBenchmarkPasses(three, machines);
  });

  it("have the key for Secrets in no plain state or log of Pulumi", async () => {
    const file = "/etc/kubernetes/files/kubeadm-ha-encryption.yaml";
    const key = await three.outputOf("cp1", `sed -n 's/^ *secret: //p' ${file}`);
    expect(Buffer.from(key, "base64")).toHaveLength(32);
    const withKey = [...pulumiFiles(three.lab)].filter(([, content]) => content.includes(key));
    expect(withKey.map(([name]) => name)).toEqual([]);
  });

  it("work while one is powered off, and when it is back", async () => {
    await powerOff(three, "cp3");
    try {
      await eventually(60, () => three.kubectl("get --raw /readyz"));
      await expectAllWorks("outage", ["cp1", "cp2"]);
    } finally {
      await powerOn(three, "cp3");
    }
    await allRolesWork();
    await expectMetricsAndLogs(machines);
  });

  it("work after a patch upgrade", async () => {
    await up("upgraded", production("1.37.2"));
    const versions = [...(await nodes(three)).values()].map(({ version }) => version);
    expect(versions).toEqual(machines.map(() => "v1.37.2"));
    await expectAllWorks("upgraded");
    await expectBenchmarkPasses(three, machines);
  });

  it("work after a restore, with the Secrets of the snapshot", async () => {
    const from = await createSnapshot(three);
    await three.kubectl("delete secret first");
    const restore = restoring({ from, reason: "a Secret was deleted", evenIfHealthy: true });
    await up("restored", production("1.37.2", restore));
    const read = await three.kubectl("get secret first -o 'jsonpath={.data.password}'");
    expect(Buffer.from(read, "base64").toString()).toBe(password);
    await expectAllWorks("restored");
    await expectBenchmarkPasses(three, machines);
  });

  it("are then healthy, without drift, and without changes in the preview", async () => {
    await eventually(60, async () => {
      expect(await clusterStatus(three.lab, [])).toMatchObject({ code: 0 });
    });
    await expectNoDrift(three, machines);
    expect((await three.pulumiPreview(["--expect-no-changes"])).changed).toEqual([]);
  });

  it("are clean after pulumi destroy", async () => {
    await three.pulumiDestroy();
    for (const name of machines) {
      expect([name, await podNetworkTraces(three, name)]).toEqual([name, ""]);
    }
    await expectClean(three, machines, virtualIp);
  });
});
