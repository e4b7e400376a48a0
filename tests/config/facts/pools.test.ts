import { adviceOf } from "../../../config/checks/advice";
import { objectionText } from "../../../config/common/failure";
import { weakenedControls } from "../../../config/presets/weakenedControls";
import { resolveSettings } from "../../../config/settings/stackSettings";
import { stackFileOf } from "../../../config/sources/stackFile";
import { specOf } from "../../support/spec";
import { agent, withPools } from "../../support/stackFile";
import { problemsOf } from "../problemLines";

const taint = (key: string, value: string, effect = "NoSchedule") => ({ key, value, effect });
const inPool = (pool: object, own: object = {}) =>
  specOf(withPools([{ name: "a", ...pool }], [{ pool: "a", ...own }])).workers[0];

describe("a worker in a pool", () => {
  it("gets the pool's settings, and its own win", () => {
    const pool = {
      labels: { disk: "hdd", tier: "web" },
      taints: [taint("a", "pool"), taint("b", "pool")],
      kubelet: {
        maxPods: 50,
        systemReserved: { cpu: "1", memory: "1Gi" },
        clusterDNS: ["1.1.1.1"],
      },
      kubeletArguments: { v: 1, "event-qps": 4 },
      containerdSettings: { enable_cdi: true },
    };
    const own = {
      labels: { disk: "ssd" },
      taints: [taint("a", "own"), taint("b", "own", "NoExecute")],
      kubelet: { maxPods: null, systemReserved: { cpu: 2 }, clusterDNS: ["2.2.2.2"] },
      kubeletArguments: { v: 2 },
    };
    expect(inPool(pool, own)).toMatchObject({
      labels: { disk: "ssd", tier: "web" },
      taints: [taint("b", "pool"), ...own.taints],
      kubelet: {
        maxPods: null,
        systemReserved: { cpu: "2", memory: "1Gi" },
        clusterDNS: ["2.2.2.2"],
      },
      kubeletArguments: { v: "2", "event-qps": "4" },
      containerdSettings: { enable_cdi: true },
    });
  });

  it("keeps its own zone, whatever the pool's label says", () => {
    const labels = { "topology.kubernetes.io/zone": "a" };
    expect(inPool({ labels })?.labels).toEqual(labels);
    expect(inPool({ labels }, { zone: "b" })?.labels).toEqual({});
  });
});

describe("mistakes", () => {
  const three = [{ pool: "a" }, { pool: "a" }, { pool: "a", kubelet: { podPidsLimit: 100 } }];

  it.each<[object, string]>([
    [{ kubelet: { maxPod: 5 } }, "kubelet.maxPod: unknown key; did you mean maxPods?"],
    [{ kubelet: { maxPods: 300 } }, "kubelet.maxPods: a node's /24 has only 256"],
    [{ kubeletArguments: { "node-ip": "10.0.0.1" } }, "kubeletArguments.node-ip: set the node's"],
    [{ containerdSettings: { root: "/x" } }, "containerdSettings.root: has no effect here"],
    [{ labels: { "a b": "c" } }, "labels.a b: must be a Kubernetes label key"],
    [{ taints: [taint("a", "1"), taint("a", "2")] }, "taints[1]: a:NoSchedule is already"],
    [{ workersAtOnce: 0 }, "workersAtOnce: must be at least 1"],
    [{ lables: {} }, "lables: unknown key; did you mean labels?"],
  ])("in a pool's %j are reported once, at the pool", (pool, message) => {
    expect(problemsOf(withPools([{ name: "a", ...pool }], three))).toEqual([
      expect.stringContaining(`pools[0].${message}`),
    ]);
  });

  it("in a worker's own settings are reported at the worker", () => {
    const own = { pool: "a", kubelet: { cgroupDriver: "cgroupfs" } };
    expect(problemsOf(withPools([{ name: "a", kubelet: { maxPod: 5 } }], [own]))).toEqual([
      expect.stringMatching(/^workers\[0\]\.kubelet\.cgroupDriver: /),
      expect.stringMatching(/^pools\[0\]\.kubelet\.maxPod: /),
    ]);
  });

  it("do not include a worker's addition to a runtime of its pool", () => {
    const kata = (settings: object) => ({
      containerdSettings: { containerd: { runtimes: { kata: settings } } },
    });
    const pool = { name: "a", ...kata({ runtime_type: "io.containerd.kata.v2" }) };
    const own = { pool: "a", ...kata({ privileged_without_host_devices: true }) };
    expect(problemsOf(withPools([pool], [own]))).toEqual([]);
  });

  it("in the names of pools are refused", () => {
    const pools = [{ name: "web" }, { name: "web" }];
    const workers = [{ pool: "wep" }, { pool: "database" }, { pool: "database" }];
    expect(problemsOf(withPools(pools, workers))).toEqual([
      "workers[0].pool: there is no pool wep; did you mean web?",
      "workers[1].pool: there is no pool database, which 2 workers name; add it to `pools`",
      "pools[1].name: web is also the name of pools[0]; choose another one",
    ]);
    expect(problemsOf(withPools(undefined, [{ pool: "a" }]))).toEqual([
      "workers[0].pool: there is no pool a; add it to `pools`",
    ]);
  });

  it("include a control plane in a pool", () => {
    const file = withPools([{ name: "a" }], []);
    const controlPlanes = file.controlPlanes.map((entry) => ({ ...entry, pool: "a" }));
    expect(problemsOf({ ...file, controlPlanes })).toEqual([
      expect.stringMatching(/^controlPlanes\[0\]\.pool: unknown key/),
    ]);
  });
});

it("a pool may have empty sections, and a lost worker leaves its pool", () => {
  const file = withPools([{ name: "a", labels: null, kubelet: null }], [{ pool: "a", gone: true }]);
  const texts = Object.entries({ ...file, ...agent }).map(([k, v]) => [k, JSON.stringify(v)]);
  const names = { fileName: "Pulumi.a.yaml", defaultName: "a", encryptedKeys: [] };
  const { spec, lostHosts } = resolveSettings(stackFileOf(names, Object.fromEntries(texts)), {
    checksLocalFiles: false,
  });
  expect([spec.workers.length, lostHosts.length]).toEqual([0, 1]);
});

it("a pool that weakens the hardened profile gets one warning", () => {
  const file = withPools(
    [{ name: "a", kubelet: { seccompDefault: false } }],
    [{ pool: "a" }, { pool: "a", kubelet: { readOnlyPort: 10255 } }],
  );
  const warnings = weakenedControls(specOf({ ...file, profile: "hardened" }), {}).map(
    objectionText,
  );
  expect(warnings.map((one) => one.split(" ")[0])).toEqual([
    "pools[0].kubelet.seccompDefault",
    "workers[1].kubelet.readOnlyPort",
  ]);
});

it("a pool's limit above the one for all workers gets a warning", () => {
  const advice = (ofAll: number) =>
    adviceOf(specOf(withPools([{ name: "a", workersAtOnce: 3 }], [], ofAll))).map(objectionText);
  expect(advice(2)).toEqual([expect.stringMatching(/^pools\[0\]\.workersAtOnce has no effect/)]);
  expect(advice(3)).toEqual([]);
});
