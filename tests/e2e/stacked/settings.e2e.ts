import yaml from "js-yaml";

import type { Status } from "../../../cli/shared/health/status";
import { clusterStatus } from "../../../lab/pulumi";
import {
  certificateNames,
  expectNewCertificates,
  shownCertificates,
} from "../support/cluster/certificates";
import { finishedSteps, journal } from "../support/cluster/journal";
import { containerStarts, lostLeadership, runsWith } from "../support/cluster/staticPods";
import { eventually } from "../support/eventually";
import { driftOf } from "../support/hosts/drift";
import { controlPlanes, stackedCluster } from "../support/suite/stackedCluster";
import { kubernetes, type Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";
import { upWhileWriting } from "../support/writes/upWhileWriting";

const stacked = suite("stacked");

beforeAll(async () => {
  await stacked.ensureCluster();
  await stackedCluster(stacked).healthy();
});

describe("settings of a running cluster", () => {
  const files = {
    "audit-policy.yaml": yaml.dump({
      apiVersion: "audit.k8s.io/v1",
      kind: "Policy",
      rules: [{ level: "Metadata" }],
    }),
  };
  const audit = [
    { name: "audit-policy-file", value: "/etc/kubernetes/files/audit-policy.yaml" },
    { name: "audit-log-path", value: "-" },
  ];
  const withEventTtl = (value: string): Edit =>
    kubernetes({
      files,
      cluster: {
        apiServer: {
          extraArgs: [...audit, { name: "event-ttl", value }],
          certSANs: ["api.example.com"],
        },
      },
    });

  it("change while a client writes, one control plane after the other; what they do not affect keeps running", async () => {
    const before = await containerStarts(stacked, controlPlanes);
    const begin = Date.now();
    stacked.writeStackFile(withEventTtl("2h"));
    await upWhileWriting(stacked, "new arguments of the API servers, a file, another name");

    const after = await containerStarts(stacked, controlPlanes);
    for (const name of controlPlanes) {
      expect(await runsWith(stacked, name, "kube-apiserver", "--event-ttl=2h")).toBe(true);
      expect(await certificateNames(stacked, name)).toContain("api.example.com");
      // Former API servers may have left logs, too.
      const events = `cat /var/log/pods/kube-system_kube-apiserver-*/kube-apiserver/*.log | grep -c '"apiVersion":"audit.k8s.io/v1"'`;
      expect(Number(await stacked.outputOf(name, events))).toBeGreaterThan(0);
      expect(after.get(`${name} etcd`)).toBe(before.get(`${name} etcd`));
      for (const pod of ["kube-controller-manager", "kube-scheduler"]) {
        if (after.get(`${name} ${pod}`) === before.get(`${name} ${pod}`)) continue;
        // A leader exits if the API server of its host is away for ten seconds (docs/operate/changing-settings.md#what-restarts).
        console.log(`${name}: ${pod} has restarted`);
        expect([name, pod, await lostLeadership(stacked, name, pod)]).toEqual([name, pod, true]);
      }
    }

    const times = await Promise.all(
      controlPlanes.map(async (name) => {
        const steps = finishedSteps(await journal(stacked, name, begin));
        // The step runs once more at the end, as `verify-kubelets`, and then finds nothing to do.
        const first = steps.find(({ step }) => step === "update-control-plane");
        if (first === undefined) throw new Error(`${name} was not updated`);
        return first;
      }),
    );
    for (const [i, { begin: next, end }] of times.entries()) {
      console.log(`${controlPlanes[i] ?? ""}: updated in ${((end - next) / 1000).toFixed(1)} s`);
      expect(times[i - 1]?.end ?? 0).toBeLessThanOrEqual(next);
    }
    await stackedCluster(stacked).healthy();
  });

  it("with which an API server does not start are taken back, before the next control plane is changed", async () => {
    const before = await containerStarts(stacked, ["cp2", "cp3"]);
    stacked.writeStackFile(withEventTtl("long"));
    const output = await stacked.failingUp();
    expect(output).toMatch(/cp1: update-control-plane: kube-apiserver does not work .*event-ttl/);
    expect(output).toContain("this control plane node has its previous settings back");
    await stackedCluster(stacked).healthy();
    expect(await containerStarts(stacked, ["cp2", "cp3"])).toEqual(before);
    expect(await runsWith(stacked, "cp1", "kube-apiserver", "--event-ttl=2h")).toBe(true);
  });

  it("stop at a copy beside a manifest, which status and drift name too, and arrive after the printed fix", async () => {
    const manifest = "/etc/kubernetes/manifests/kube-apiserver.yaml";
    await stacked.outputOf("cp2", `cp ${manifest} ${manifest}.bak`);
    // The kubelet may first restart that API server.
    await eventually(120, async () => {
      const { stdout } = await clusterStatus(stacked.lab, ["--json"]);
      expect((JSON.parse(stdout) as Status).problems).toContainEqual(
        expect.objectContaining({
          name: "StaticPodDuplicate",
          text: `cp2: ${manifest}.bak is a second manifest of kube-system/kube-apiserver`,
        }),
      );
    });
    const { hosts } = await driftOf(stacked);
    expect(hosts.flatMap(({ differences }) => differences)).toMatchObject([
      { kind: "manifest", name: `${manifest}.bak` },
    ]);

    stacked.writeStackFile(withEventTtl("3h"));
    const output = await stacked.failingUp();
    expect(output).toContain(`${manifest}.bak also defines kube-system/kube-apiserver`);
    await stacked.outputOf("cp2", /`sudo (mv .*?)` on cp2/.exec(output)?.[1] ?? "false");
    await stacked.pulumiUp();
    for (const name of controlPlanes) {
      expect(await runsWith(stacked, name, "kube-apiserver", "--event-ttl=3h")).toBe(true);
    }
  });

  it("return to their defaults when they leave the stack file; certificates that are due are renewed, without a restart of etcd", async () => {
    const before = await containerStarts(stacked, controlPlanes);
    const shown = await shownCertificates(stacked, "cp1");
    // Those of a year end before the next renewal.
    stacked.writeStackFile(
      kubernetes({ certificates: { validityHours: 9000, earlyRenewalHours: 100 } }),
    );
    await upWhileWriting(stacked, "settings removed, certificates renewed");
    expect(await runsWith(stacked, "cp1", "kube-apiserver", "--event-ttl=3h")).toBe(false);
    await expectNewCertificates(stacked, "cp1", shown);
    const after = await containerStarts(stacked, controlPlanes);
    for (const name of controlPlanes) {
      expect(after.get(`${name} etcd`)).toBe(before.get(`${name} etcd`));
      for (const pod of ["kube-controller-manager", "kube-scheduler"]) {
        expect(after.get(`${name} ${pod}`)).not.toBe(before.get(`${name} ${pod}`));
      }
    }
    await stackedCluster(stacked).healthy();
  });
});
