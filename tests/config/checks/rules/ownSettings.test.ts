import { validate } from "../../../../config/checks/validate";
import { controlPlaneFilesProblems } from "../../../../config/sources/controlPlaneFiles";
import { specOf } from "../../../support/spec";
import { agent, withOwnSettings, type OwnSettingsOf } from "../../../support/stackFile";

function problems(own: OwnSettingsOf): string[] {
  const validation = validate({ ...withOwnSettings(own), ...agent });
  return validation.ok ? [] : validation.problems.map(({ path, message }) => `${path}: ${message}`);
}
const apiServer = (extraArgs: object) => ({ cluster: { apiServer: { extraArgs } } });
const container = (one: object) => ({ patches: { etcd: { spec: { containers: [one] } } } });

it.each<[object, string]>([
  [{ kubelet: { maxPod: 5 } }, "kubelet.maxPod: unknown key; did you mean maxPods?"],
  [{ kubelet: { maxPods: 300 } }, "kubelet.maxPods: a node's /24 has only 256"],
  [{ kubelet: { cgroupDriver: "cgroupfs" } }, "kubelet.cgroupDriver: can only be systemd"],
  [{ kubeletArguments: { "node-ip": "10.0.0.1" } }, "kubeletArguments.node-ip: set the node's"],
  [{ kubeletArguments: { "max-pod": 5 } }, "kubeletArguments.max-pod: unknown argument"],
  [{ kubeletArguments: { v: "1; reboot" } }, "kubeletArguments.v: must be"],
  [{ containerdSettings: { root: "/x" } }, "containerdSettings.root: has no effect here"],
  [apiServer({ v: 4 }), "cluster: unknown"],
])("a worker's %j is refused", (w1, message) => {
  expect(problems({ w1 })).toEqual([expect.stringContaining(`workers[0].${message}`)]);
});

it.each<[object, string]>([
  [apiServer({ "event-tl": "1h" }), "cluster.apiServer.extraArgs.event-tl: unknown argument"],
  [apiServer(["--v=4"]), "cluster.apiServer.extraArgs[0]: must have a name and a value"],
  [apiServer({ "anonymous-auth": false }), "cluster.apiServer: anonymous-auth must be true"],
  [
    apiServer({ encryption_provider_config: "/etc/own.yaml" }),
    "cluster.apiServer.extraArgs.encryption-provider-config: the other API servers could not",
  ],
  [
    { cluster: { apiServer: { certSANs: ["a"] } } },
    "cluster.apiServer.certSANs: one control plane",
  ],
  [{ cluster: { "a.b": 1 } }, "cluster.a.b: one control plane"],
  [{ cluster: { scheduler: "fast" } }, "cluster.scheduler: must be a map"],
  [
    { cluster: { etcd: { local: { extraArgs: { "data-dir": "/x" } } } } },
    "cluster.etcd.local.extraArgs: data-dir must keep its default",
  ],
  [{ patches: { "../x": {} } }, "patches.../x: unknown key; known keys: kube-apiserver"],
  [
    { patches: { etcd: { spec: { containers: {} } } } },
    "patches.etcd.spec.containers: must be a list",
  ],
  [{ patches: { etcd: [] } }, "patches.etcd: must be a part of a Pod"],
  [{ patches: { etcd: { containers: [] } } }, "patches.etcd.containers: unknown key"],
  [{ patches: { etcd: { metadata: { name: "x" } } } }, "patches.etcd.metadata.name: can only be"],
  [container({ name: "etcd", image: "a" }), "patches.etcd.spec.containers[0].image: would stay"],
  [container({ name: "etcd", command: [] }), "patches.etcd.spec.containers[0].command: would"],
  [container({ name: "ectd" }), "patches.etcd.spec.containers[0].name: must be etcd"],
  [container({ env: [] }), "patches.etcd.spec.containers[0].name: is missing"],
])("a control plane's %j is refused", (cp2, message) => {
  expect(problems({ cp2 })).toEqual([expect.stringContaining(`controlPlanes[1].${message}`)]);
});

it("reports a shared mistake once", () => {
  const kubernetes = { kubelet: { maxPod: 5 }, patches: { kubelet: {} } };
  expect(problems({ kubernetes, w1: { kubelet: { maxPods: 5 } } })).toEqual([
    expect.stringMatching(/^kubernetes\.kubelet\.maxPod: /),
    expect.stringMatching(/^kubernetes\.patches\.kubelet: /),
  ]);
});

it("has no patch for an external etcd", () => {
  expect(problems({ shape: { etcd: 3 }, cp2: container({ name: "etcd" }) })).toEqual([
    "controlPlanes[1].patches.etcd: is only for stacked etcd; remove it",
  ]);
});

it("lets a control plane change a container that the shared patch adds", () => {
  const kubernetes = container({ name: "helper", image: "a.b/c:v1" });
  expect(problems({ kubernetes, cp2: container({ name: "helper", args: ["-v"] }) })).toEqual([]);
});

it("names the path that allows an unknown key", () => {
  const w1 = { kubelet: { somethingQuiteNew: 1 } };
  const path = "kubernetes.kubelet.somethingQuiteNew";
  expect(problems({ w1 })).toEqual([
    expect.stringContaining(`add ${path} to kubernetes.allowUnknownKeys`),
  ]);
  expect(problems({ w1, kubernetes: { allowUnknownKeys: [path] } })).toEqual([]);
});

it("refuses an argument that names a missing file", () => {
  const cp2 = apiServer({ "audit-policy-file": "/etc/kubernetes/files/audit.yaml" });
  const { kubernetes, controlPlanes } = specOf(withOwnSettings({ cp2 }));
  expect(controlPlaneFilesProblems(kubernetes, undefined, controlPlanes)).toMatchObject([
    { path: "controlPlanes[1].cluster" },
  ]);
  expect(controlPlaneFilesProblems(kubernetes, '{"audit.yaml":"x"}', controlPlanes)).toEqual([]);
});
