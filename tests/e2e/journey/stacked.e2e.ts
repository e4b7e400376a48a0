import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import os from "node:os";
import path from "node:path";

import { clusterStatus } from "../../../lab/pulumi";
import { settleInhabitants, type Inhabitants } from "../support/applications/inhabitants";
import { expectOwnJoinCredential } from "../support/cluster/joinCredential";
import { nodes } from "../support/cluster/nodes";
import { expectPodNetwork } from "../support/cluster/podNetwork";
import { stackedMembers } from "../support/cluster/stackedEtcd";
import { powerOff } from "../support/faults/machines";
import { removeSftp } from "../support/faults/sshServer";
import { driftOf, expectNoDrift } from "../support/hosts/drift";
import { expectClean, filterRules, leftovers } from "../support/hosts/leftovers";
import { keptUpload, uploadsOn } from "../support/hosts/traces";
import { followInClone } from "../support/runbooks/manual";
import { changedSteps } from "../support/suite/pulumiRun";
import type { Edit } from "../support/suite/stackFile";
import { controlPlanes } from "../support/suite/stackedCluster";
import { suite } from "../support/suite/suites";
import { startWriter } from "../support/writes/writer";

const stacked = suite("journey");

const names = [...controlPlanes, "w1"];

const note = "{ apiVersion: v1, kind: ConfigMap, metadata: { name: note }, data: { by: stack } }";

const labelled: Edit = ({ config }) => {
  config["kubeadm-ha:addons"] = [{ name: "note", manifest: note }];
  Object.assign(config["kubeadm-ha:workers"][0] ?? {}, {
    zone: "north",
    labels: { "example.com/disk": "ssd" },
    taints: [{ key: "example.com/only", value: "batch", effect: "PreferNoSchedule" }],
  });
};

const grown: Edit = (stack) => {
  labelled(stack);
  stack.config["kubeadm-ha:workers"].push(stacked.hostEntry("w2", 22));
};

const tuned: Edit = (stack) => {
  grown(stack);
  Object.assign(stack.config["kubeadm-ha:workers"][0] ?? {}, { kubelet: { maxPods: 100 } });
};

/** The first control plane is permanently lost, and a new one replaces it. */
const firstLost: Edit = (stack) => {
  tuned(stack);
  const entries = stack.config["kubeadm-ha:controlPlanes"];
  Object.assign(entries[0] ?? {}, { gone: true });
  entries.push(stacked.hostEntry("cp4", 14));
};

let inhabitants: Inhabitants | undefined;

afterAll(async () => {
  await inhabitants?.watcher.stop();
  await stacked.removeHosts();
});

describe("pulumi up on new hosts", () => {
  it("creates a verified cluster of three control planes and a worker", async () => {
    stacked.writeStackFile(labelled);
    await stacked.freshHosts();
    const run = await stacked.pulumiUp();
    console.log(`creation of 3+1 nodes: ${run.seconds.toFixed(1)} s`);
    expect(await stacked.stackOutput("health")).toEqual({
      nodes: 4,
      controlPlanes: 3,
      etcdMembers: 3,
      podNetwork: true,
      verifiedAt: expect.stringMatching(/^\d{4}-.*Z$/) as string,
      unavailable: [],
    });
    const found = await nodes(stacked);
    expect([...found.keys()].sort()).toEqual(names);
    for (const node of found.values()) {
      expect(node).toMatchObject({ ready: true, version: "v1.34.3" });
    }
  });

  it("sets the labels, zones and taints of the stack file", async () => {
    const worker = (await nodes(stacked)).get("w1");
    expect(worker?.labels).toMatchObject({
      "topology.kubernetes.io/zone": "north",
      "example.com/disk": "ssd",
    });
    // The kubelet registers with them, so that no other pod can start there before.
    const flags = await stacked.outputOf("w1", "cat /var/lib/kubelet/kubeadm-flags.env");
    expect(flags).toContain("--register-with-taints=example.com/only=batch:PreferNoSchedule");
    const taints = await stacked.kubectl("get node w1 -o jsonpath='{.spec.taints}'");
    expect(JSON.parse(taints)).toEqual([
      { key: "example.com/only", value: "batch", effect: "PreferNoSchedule" },
    ]);
  });

  it("leaves no CA key and no join credential on a worker, and only root can read the keys on a control plane", async () => {
    const keys =
      "find / -xdev -type f \\( -name '*.key' -o -name join.conf \\) -path '*kube*' -printf '%m %u %p\\n'";
    expect(await stacked.outputOf("w1", keys)).toBe("");
    const found = (await stacked.outputOf("cp2", keys)).split("\n");
    expect(found).toContain("600 root /var/lib/kubeadm-ha/pki/ca.key");
    for (const line of found) expect(line).toMatch(/^600 root /);
    expect(found.filter((line) => line.endsWith("join.conf"))).toEqual([]);
  });

  it("has given a worker a join credential for its own name only", () =>
    expectOwnJoinCredential(stacked));

  it("accepts a drop-in for containerd only if it keeps our settings", async () => {
    const said = await stacked.outputOf(
      "cp1",
      `cd /usr/local/lib/kubeadm-ha/scripts/shared && source containerd-version.sh && source drop-ins.sh
      trap 'rm -f $DROP_INS/test.toml' EXIT
      grep -v ^imports $CONTAINERD_TOML >$DROP_INS/test.toml
      echo "with a copy: $(drop_in_problem "$(<$CONTAINERD_TOML)")"
      sed -i 's/SystemdCgroup = true/SystemdCgroup = false/' $DROP_INS/test.toml
      drop_in_problem "$(<$CONTAINERD_TOML)"`,
    );
    expect(said).toMatch(/^with a copy: \n.* undoes .*SystemdCgroup/);
  });

  it("holds the Kubernetes packages, loads the kernel modules, sets the sysctls and disables swap", async () => {
    for (const host of names) {
      const state = await stacked.outputOf(
        host,
        "apt-mark showhold | sort | paste -sd' '; sysctl -n net.bridge.bridge-nf-call-iptables net.bridge.bridge-nf-call-ip6tables net.ipv4.ip_forward | paste -sd' '; cat /etc/modules-load.d/kubeadm-ha.conf | paste -sd' '; wc -l < /proc/swaps",
      );
      expect(state.split("\n")).toEqual([
        "kubeadm kubectl kubelet",
        "1 1 1",
        "overlay br_netfilter",
        "1",
      ]);
    }
  });

  it("configures kubectl for the login user of a control plane", async () => {
    const result = await stacked.onHost(
      "cp3",
      "su - admin -c 'stat -c %a%U .kube/config && kubectl get nodes --no-headers'",
    );
    expect(result.code).toBe(0);
    expect(result.stdout.split("\n")[0]).toBe("600admin");
    expect(result.stdout.match(/ Ready /g)).toHaveLength(names.length);
  });

  it("connects pods with each other and with Services", () =>
    expectPodNetwork(stacked, names.length));

  it("has a started etcd member on every control plane", async () => {
    const found = await stackedMembers(stacked, "cp1");
    expect(found).toMatchObject(
      controlPlanes.map((name) => ({ name, started: true, learner: false })),
    );
  });

  it("lets kubeadm print what a manual join needs", async () => {
    const join = await stacked.outputOf(
      "cp1",
      "kubeadm token create --ttl 10m --print-join-command 2>/dev/null",
    );
    expect(join).toContain(`kubeadm join ${stacked.addressOf("lb")}:6443 --token `);
    expect(join).toMatch(/--discovery-token-ca-cert-hash sha256:[0-9a-f]{64}/);
    const upload = await stacked.outputOf(
      "cp1",
      "kubeadm init phase upload-certs --upload-certs 2>/dev/null",
    );
    expect(upload).toMatch(/^[0-9a-f]{64}$/m);
  });
});

describe("without a change", () => {
  it("pulumi up changes nothing and contacts no host; nor does the preview of a change", async () => {
    const hosts = ["lb", ...names];
    const before = await stacked.sshLoginsOf(hosts);
    // Positive control: the journals show the logins of the run that created the cluster.
    for (const host of hosts) expect(before[host]).toBeGreaterThan(0);
    expect((await stacked.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
    const { output } = await stacked.pulumiPreview(["--diff"], (stack) => {
      Object.assign(stack.config["kubeadm-ha:workers"][0] ?? {}, { zone: "south" });
    });
    expect(output).toContain("topology.kubernetes.io/zone=south");
    expect(await stacked.sshLoginsOf(hosts)).toEqual(before);
  });

  it("the manual's commands give a kubeconfig that works, and that only its owner can read", async () => {
    const home = mkdtempSync(path.join(os.tmpdir(), "kubeadm-ha-readme-"));
    try {
      const printed = await followInClone(stacked, home);
      expect(printed).toMatch(/^Resources:\n *\d+ unchanged$/m);
      expect(printed).toMatch(/^w1 +Ready/m);
      const file = path.join(home, ".kube", "prod.conf");
      expect(statSync(file).mode & 0o777).toBe(0o600);
      const list = await stacked.outputOf(
        "w1",
        "umask 077; cat > /run/prod.conf && kubectl --kubeconfig /run/prod.conf get nodes -o name; code=$?; rm -f /run/prod.conf; exit $code",
        readFileSync(file, "utf8"),
      );
      expect(list.split("\n")).toHaveLength(names.length);
    } finally {
      rmSync(home, { recursive: true, force: true });
    }
  });

  it("kubeadm-ha status finds it healthy", async () => {
    // The first backups may still be running.
    const { code, stdout } = await clusterStatus(stacked.lab, ["--wait", "3m"]);
    expect([code, stdout]).toEqual([0, expect.stringMatching(/^e2e-journey is healthy /)]);
  });
});

it("applications move in, and the API asks their webhook", async () => {
  inhabitants = await settleInhabitants(stacked);
  expect(await inhabitants.problems()).toEqual([]);
});

describe("a new worker whose SSH server has no SFTP", () => {
  it("joins without an upload; the other hosts only admit it, and the steps for the whole cluster run", async () => {
    const admissions = ["lb", ...names].flatMap((host) =>
      ["preflight", "firewall", "dismiss-hosts"].map((step) => `updated ${host}-${step}`),
    );
    const before = await nodes(stacked);
    stacked.writeStackFile(grown);
    await stacked.addHosts();
    await removeSftp(stacked, "w2");
    const run = await stacked.pulumiUp();
    console.log(`worker added: ${run.seconds.toFixed(1)} s`);
    expect(run.changed).toContain("created w2-join");
    expect(changedSteps(run).filter((line) => !line.startsWith("created w2-"))).toEqual(
      [
        ...admissions,
        "updated backups-check",
        "updated check-members",
        "updated join-credentials",
        "updated reconcile-members",
        "updated verify",
      ].sort(),
    );
    expect(await uploadsOn(stacked, "w2")).toBe("");
    // Positive control: a host with SFTP has one.
    expect(await uploadsOn(stacked, "w1")).toBe(keptUpload);
    const after = await nodes(stacked);
    expect(after.get("w2")).toMatchObject({ ready: true });
    for (const [name, { uid }] of before) expect(after.get(name)?.uid).toBe(uid);
  });
});

// A kubelet of this version that starts reports each pod with a probe as not Ready.
it("a worker's kubelet gets a setting in a turn, and each application keeps a Ready pod", async () => {
  const begin = Date.now();
  stacked.writeStackFile(tuned);
  const run = await stacked.pulumiUp();
  const history = await inhabitants?.watcher.caughtUp();
  console.log(`a setting of w1: ${run.seconds.toFixed(1)} s\n${history?.toString(begin) ?? ""}`);
  expect(
    run.changed.filter((line) => line.includes("update-") || line.endsWith("-update")),
  ).toEqual(["created begin-update-w1", "updated w1-update", "created end-update-w1"]);
  expect(history?.outages()).toEqual([]);
  expect(await inhabitants?.problems(10)).toEqual([]);
  const state = "get node w1 -o jsonpath='{.status.capacity.pods} {.spec.unschedulable}'";
  expect(await stacked.kubectl(state)).toBe("100");
});

// The applications stay, but this is no planned change, so they may lose their last Ready pod.
describe("the first control plane, permanently lost", () => {
  it("costs no acknowledged write, and the API recovers quickly", async () => {
    const writer = await startWriter(stacked, { on: "w1" });
    await powerOff(stacked, "cp1");
    await writer.steady(Date.now(), 50);
    const { lost, gap } = await writer.stop();
    console.log(`gap: cp1 powered off: ${gap.toFixed(1)} s`);
    expect(lost).toEqual([]);
    expect(gap).toBeLessThan(10);
  });

  it("is not needed for kubeadm-ha drift to compare an add-on, nor is a cache", async () => {
    const setBy = (by: string): Promise<string> =>
      stacked.kubectl(`patch configmap note -p '{"data":{"by":"${by}"}}'`, { on: "cp2" });
    await setBy("hand");
    const { hosts, objects } = await driftOf(stacked, { isBare: true }).finally(() =>
      setBy("stack"),
    );
    expect(hosts.find(({ name }) => name === "cp1")?.state).toBe("incomplete");
    expect(objects).toMatchObject({
      state: "drifted",
      differences: [{ name: "ConfigMap/default/note", addon: "note", fields: ["data.by"] }],
    });
  });

  it("is removed, and a control plane with another name joins, in one run", async () => {
    const before = await nodes(stacked, "cp2");
    stacked.writeStackFile(firstLost);
    await stacked.addHosts();
    const run = await stacked.pulumiUp();
    console.log(`first control plane lost and replaced by cp4: ${run.seconds.toFixed(1)} s`);
    expect(await stacked.stackOutput("health")).toMatchObject({ nodes: 5, etcdMembers: 3 });
    const after = await nodes(stacked, "cp2");
    expect([...after.keys()].sort()).toEqual(["cp2", "cp3", "cp4", "w1", "w2"]);
    for (const { name, uid, ready } of after.values()) {
      expect([name, ready]).toEqual([name, true]);
      if (before.has(name)) expect(uid).toBe(before.get(name)?.uid);
    }
  });
});

it("kubeadm-ha drift finds nothing after these changes", () =>
  expectNoDrift(stacked, ["lb", "cp2", "cp3", "cp4", "w1", "w2"]));

describe("pulumi destroy", () => {
  it("cleans all hosts that are left", async () => {
    // Positive control: before, the search finds something.
    expect(await leftovers(stacked, "cp2")).toMatch(/kubelet[^]*flannel/);
    expect(await filterRules(stacked, "cp2")).toBeGreaterThan(10);
    const run = await stacked.pulumiDestroy();
    console.log(`destroy: ${run.seconds.toFixed(1)} s`);
    await expectClean(stacked, ["lb", "cp2", "cp3", "cp4", "w1", "w2"]);
  });
});
