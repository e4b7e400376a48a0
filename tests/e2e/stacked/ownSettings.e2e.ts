import { containerStarts, runsWith } from "../support/cluster/staticPods";
import { expectNoDrift } from "../support/hosts/drift";
import { kubernetes, type Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";

const pair = suite("pair");

const files = {
  "audit.yaml": "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{ level: None }]\n",
};
const labeled = (labels: object) => ({ "kube-scheduler": { metadata: { labels } } });

const settings =
  (cp1: object, w1: object): Edit =>
  (stack) => {
    kubernetes({ files, patches: labeled({ tier: "shared", owner: "all" }) })(stack);
    Object.assign(stack.config["kubeadm-ha:controlPlanes"][0] ?? {}, cp1);
    Object.assign(stack.config["kubeadm-ha:workers"][0] ?? {}, w1);
  };

const controlPlane = {
  kubelet: { maxPods: 61 },
  cluster: {
    apiServer: {
      extraArgs: {
        "audit-policy-file": "/etc/kubernetes/files/audit.yaml",
        "audit-log-path": "-",
      },
    },
  },
  patches: labeled({ owner: "cp1" }),
};
const worker = {
  kubelet: { maxPods: 62, providerID: "lab://w1" },
  kubeletArguments: { v: 1 },
  containerdSettings: { stream_idle_timeout: "3h" },
};

const maxPods = (): Promise<string> =>
  pair.kubectl("get nodes -o jsonpath='{.items[*].status.capacity.pods}'");
const schedulerLabels = (): Promise<string> =>
  pair.outputOf(
    "cp1",
    "grep -E '^    (owner|tier):' /etc/kubernetes/manifests/kube-scheduler.yaml | xargs",
  );
const audits = (): Promise<boolean> =>
  runsWith(pair, "cp1", "kube-apiserver", "--audit-log-path=-");
const containerdConfig = (node: string): Promise<string> =>
  pair.outputOf(node, "cat /etc/containerd/config.toml");

/** Runs `pulumi up`, and returns what has restarted. A control plane's kubelet stops while a static pod is replaced. */
async function restartedBy(edit: Edit): Promise<string[]> {
  const starts = async (): Promise<Map<string, string>> => {
    const all = new Map(await containerStarts(pair, ["cp1"]));
    for (const [node, unit] of [
      ["cp1", "containerd"],
      ["w1", "containerd"],
      ["w1", "kubelet"],
    ] as const) {
      all.set(`${node} ${unit}`, await pair.outputOf(node, `systemctl show -p MainPID ${unit}`));
    }
    return all;
  };
  const before = await starts();
  pair.writeStackFile(edit);
  await pair.pulumiUp();
  return [...(await starts())]
    .filter(([name, at]) => before.get(name) !== at)
    .map(([name]) => name);
}

beforeAll(async () => {
  await pair.removeHosts();
  await pair.ensureCluster(settings(controlPlane, worker));
});

it("a new cluster has each node's own settings, and its records only the shared ones", async () => {
  expect(await maxPods()).toBe("61 62");
  expect(await pair.kubectl("get node w1 -o jsonpath={.spec.providerID}")).toBe("lab://w1");
  expect(await runsWith(pair, "w1", "kubelet", "--v=1")).toBe(true);
  expect(await runsWith(pair, "cp1", "kubelet", "--v=1")).toBe(false);
  expect(await containerdConfig("w1")).toContain('stream_idle_timeout = "3h"');
  expect(await containerdConfig("cp1")).not.toContain("stream_idle_timeout");
  expect(await audits()).toBe(true);
  expect(await schedulerLabels()).toBe("owner: cp1 tier: shared");

  const records = await pair.kubectl("-n kube-system get cm kubeadm-config kubelet-config -o yaml");
  expect(records).toContain("kind: KubeletConfiguration");
  expect(records).not.toMatch(/maxPods|providerID|audit/);
  // All API servers share this volume, because it has the key for Secrets.
  expect(records.match(/kubeadm-ha-files/g)).toHaveLength(1);
  await expectNoDrift(pair, ["lb", "cp1", "w1"]);
});

it("a change restarts only the components concerned", async () => {
  const changed = settings(
    { ...controlPlane, patches: labeled({ owner: "first" }) },
    { ...worker, kubelet: { ...worker.kubelet, maxPods: 63 } },
  );
  expect(await restartedBy(changed)).toEqual(["cp1 kube-scheduler", "w1 kubelet"]);
  expect(await maxPods()).toBe("61 63");
  expect(await schedulerLabels()).toBe("owner: first tier: shared");
});

it("removed settings return to the shared ones", async () => {
  const restarted = await restartedBy(settings({}, {}));
  expect(restarted).not.toContain("cp1 etcd");
  expect(restarted).not.toContain("cp1 containerd");
  expect(await maxPods()).toBe("110 110");
  expect(await runsWith(pair, "w1", "kubelet", "--v=1")).toBe(false);
  expect(await containerdConfig("w1")).not.toContain("stream_idle_timeout");
  expect(await audits()).toBe(false);
  expect(await schedulerLabels()).toBe("owner: all tier: shared");
  await expectNoDrift(pair, ["lb", "cp1", "w1"]);
});
