import { patientOf } from "../../../cli/commands/repair/patient";
import { planRepair, type ForcedActions } from "../../../cli/commands/repair/plan";
import { hostAnswerIn } from "../../../cli/shared/drift/hostAnswer";
import { diagnose } from "../../../cli/shared/health/diagnosis";
import type { HostSpec } from "../../../config/schema/spec";
import { stateAfter, type State } from "../../support/plans";
import { clusterStateOf, difference, external, findings, stacked } from "./clusters";

const states: Record<string, State> = {};
beforeAll(async () => {
  states["stacked"] = await stateAfter(stacked);
  states["external"] = await stateAfter(external);
});

/** The planned actions for a host such as `stacked cp1`, for what `diagnose` and `drift` have printed there. */
async function actionsFor(
  host: string,
  diagnosed: string,
  drift = "",
  demands: ForcedActions = {},
) {
  const [cluster = "", name = ""] = host.split(" ");
  const patient = patientOf({ name } as HostSpec, clusterStateOf(states[cluster] ?? {}));
  const diagnosis = await diagnose({ run: async () => diagnosed }, name, patient.values);
  return planRepair(patient, diagnosis, hostAnswerIn(drift, []), demands).actions.join(" ");
}

const staticPods = "restart:kube-apiserver restart:kube-controller-manager restart:kube-scheduler";

it.each([
  ["stacked w1", "containerd stopped", "restart:containerd metadata"],
  ["stacked w1", "containerd damaged", "containerd step:prepare metadata"],
  ["stacked w1", "kubelet down", "restart:kubelet metadata"],
  ["stacked w1", "kubelet binary", "binaries restart:kubelet metadata"],
  ["stacked w1", "runc binary", "binaries"],
  ["external etcd1", "etcd binary", "step:prepare restart:etcd"],
  ["stacked w1", "kubelet damaged", "checkpoints metadata"],
  ["stacked w1", "kubelet credential", "credential metadata"],
  ["stacked w1", "node node-missing", "registration metadata"],
  ["stacked w1", "node pod-network", "pod-network"],
  ["stacked w1", "network cut-off", ""],
  ["stacked w1", "node pressure", ""],
  ["stacked cp1", "etcd down", "restart:etcd"],
  ["stacked cp1", "etcd damaged", "etcd"],
  ["stacked cp1", "kube-scheduler down", "restart:kube-scheduler"],
  ["stacked cp1", "certificates certificate", `certificates restart:etcd ${staticPods}`],
  ["stacked cp1", "haproxy down", "step:configure restart:haproxy"],
  ["external cp1", "certificates certificate", `certificates ${staticPods}`],
  ["external cp1", "kube-apiserver lacks-etcd", ""],
  ["external etcd1", "etcd stopped", "restart:etcd"],
  ["external etcd1", "etcd damaged", "etcd step:join"],
  ["external etcd1", "etcdctl damaged", "step:prepare"],
  ["external etcd1", "certificates expired", ""],
  ["external lb1", "keepalived stopped", "step:configure restart:keepalived"],
])("%s with the cause `%s` gets: %s", async (host, cause, actions) => {
  expect(await actionsFor(host, findings(cause))).toBe(actions);
});

it.each([
  [
    "stacked cp1",
    ["keepalived stopped", "haproxy stopped", "kubelet stopped", "etcd damaged"],
    "restart:kubelet step:configure etcd restart:haproxy restart:keepalived metadata",
  ],
  ["external etcd1", ["etcd damaged"], "etcd step:join"],
])("%s, which has stood down, never starts etcd on its old data", async (host, causes, actions) => {
  expect(await actionsFor(host, findings(...causes))).toBe(actions);
});

it.each([
  ["stacked w1", "prepare sysctl net.ipv4.ip_forward 1 0", "step:prepare"],
  ["stacked w1", "prepare file /etc/containerd/config.toml a changed", "step:prepare step:update"],
  ["stacked w1", "prepare package kubeadm installed missing", "step:prepare"],
  ["stacked w1", "update file /var/lib/kubelet/config.yaml a changed", "step:update"],
  // The diagnosis has a gentler remedy for these two.
  ["stacked w1", "update credential /var/lib/kubelet/pki present missing", ""],
  ["stacked w1", "update unit kubelet active inactive", ""],
  // No step changes the files of others.
  ["stacked w1", "prepare drop-in /etc/containerd/conf.d a b", ""],
  ["stacked cp1", "update manifest /etc/kubernetes/manifests/etcd.bak a b", ""],
  ["stacked cp1", "configure unit keepalived active inactive", "step:configure step:verify"],
  ["external etcd2", "join unit etcd active inactive", "step:certificates step:join"],
])("%s with the difference `%s` gets: %s", async (host, words, actions) => {
  expect(await actionsFor(host, "", difference(words))).toBe(actions);
});

it("does each action once, and a load balancer before the etcd member that needs the API", async () => {
  const diagnosed = findings("etcd damaged", "haproxy stopped");
  const drift = difference("configure file /etc/haproxy/haproxy.cfg a changed");
  expect(await actionsFor("stacked cp1", diagnosed, drift)).toBe(
    "step:configure etcd restart:haproxy",
  );
});

it.each([
  ["stacked w1", "containerd", "containerd step:prepare metadata"],
  ["stacked cp1", "etcd", "etcd metadata"],
  ["external etcd1", "etcd", "etcd step:join"],
  ["external lb1", "", ""],
])("%s finishes the interrupted remedy `%s` with: %s", async (host, remedy, actions) => {
  expect(await actionsFor(host, `unfinished\t${remedy}\n`)).toBe(actions);
});

it.each([
  ["stacked w1", false],
  ["stacked cp1", false],
  ["stacked cp2", false],
  ["external etcd1", true],
])("--all-steps never repeats a join that could reset a node: %s", async (host, joins) => {
  const actions = await actionsFor(host, "", "", { allSteps: true });
  expect(actions).toContain("step:prepare");
  expect(actions.includes("step:join")).toBe(joins);
});

it("--put-aside kubelet replaces its checkpoints and its credential", async () => {
  expect(await actionsFor("stacked w1", "", "", { putAside: "kubelet" })).toBe(
    "checkpoints credential metadata",
  );
});

it.each([
  ["stacked w1", "etcd", "w1: has no etcd member"],
  ["external cp1", "etcd", "cp1: has no etcd member"],
  ["external etcd1", "containerd", "etcd1: has no containerd"],
  ["external lb1", "kubelet", "lb1: has no kubelet"],
] as const)("%s refuses --put-aside %s", async (host, putAside, message) => {
  await expect(actionsFor(host, "", "", { putAside })).rejects.toThrow(message);
});
