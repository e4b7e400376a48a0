import { argumentValues } from "../../../config/common/extraArgs";
import { valueAt } from "../../../config/common/tree";
import { effectiveSettings } from "../../../config/presets/effectiveSettings";
import { timersOf } from "../../../config/presets/timers";
import { withFailover } from "../../../config/presets/withFailover";
import { withProfile } from "../../../config/presets/withProfile";
import type { Spec, SpecInput } from "../../../config/schema/spec";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

type Kubernetes = Partial<SpecInput["kubernetes"]>;

const fast = (own: Kubernetes = {}, more: Partial<SpecInput> = {}): Spec =>
  specOf(stackFile({}, { failover: "fast", kubernetes: { version: "1.37.2", ...own }, ...more }));
const settings = (...own: Parameters<typeof fast>) => withFailover(fast(...own)).kubernetes;
const controllerManager = (section: object): Kubernetes => ({
  cluster: { controllerManager: section },
});
const listed = (values: object) => Object.entries(values).map(([name, value]) => ({ name, value }));

const tolerations = {
  "default-not-ready-toleration-seconds": "30",
  "default-unreachable-toleration-seconds": "30",
};
const periods = { "node-monitor-grace-period": "16s", "node-monitor-period": "2s" };
const election = { "leader-elect-lease-duration": "12s", "leader-elect-retry-period": "1s" };
const pings = { HTTP2_READ_IDLE_TIMEOUT_SECONDS: "3", HTTP2_PING_TIMEOUT_SECONDS: "4" };

it.each([undefined, "default"] as const)("changes nothing with failover: %s", (failover) => {
  const spec = specOf(stackFile({}, { failover }));
  expect(withFailover(spec)).toBe(spec);
  expect(timersOf(spec)).toMatchObject({ lease: 40, grace: 50, toleration: 300 });
});

it("sets the timers and the environment for kubeadm's v1beta4", () => {
  const { cluster, kubelet } = settings({ version: "1.31.14" });
  expect(kubelet).toEqual({ nodeLeaseDurationSeconds: 12 });
  expect(cluster).toEqual({
    apiServer: { extraArgs: listed(tolerations) },
    controllerManager: { extraArgs: listed({ ...periods, ...election }), extraEnvs: listed(pings) },
  });
});

it("sets only the timers for v1beta3, which has no extraEnvs", () => {
  expect(settings({ version: "1.30.14" }).cluster).toEqual({
    apiServer: { extraArgs: tolerations },
    controllerManager: { extraArgs: { ...periods, ...election } },
  });
});

describe("the user's own value wins", () => {
  it.each(["1.30.14", "1.37.2"])("in Kubernetes %s, also with underscores", (version) => {
    const own = {
      version,
      kubelet: { nodeLeaseDurationSeconds: 20, maxPods: 50 },
      cluster: {
        apiServer: { extraArgs: { "default-unreachable-toleration-seconds": "90" } },
        controllerManager: { extraArgs: { node_monitor_grace_period: "1m1.5s" } },
      },
    };
    const { cluster, kubelet } = settings(own);
    expect(kubelet).toEqual(own.kubelet);
    expect(
      Object.keys(tolerations).map((name) => argumentValues(cluster["apiServer"], name)),
    ).toEqual([["30"], ["90"]]);
    expect(JSON.stringify(cluster).match(/node.monitor.grace.period|16s/g)).toEqual([
      "node_monitor_grace_period",
    ]);
    expect(timersOf(fast(own))).toMatchObject({ lease: 20, grace: 61.5, toleration: 90 });
  });

  it.each([
    ["lease-duration", "30s", 30],
    ["renew-deadline", "12s", 15],
    ["retry-period", "3s", 15],
  ])("for leader-elect-%s, and the other times are Kubernetes' own", (name, value, leaderLease) => {
    const extraArgs = { [`leader-elect-${name}`]: value };
    const own = controllerManager({ extraArgs });
    expect(valueAt(settings(own).cluster, "controllerManager.extraArgs")).toEqual(
      listed({ ...periods, ...extraArgs }),
    );
    expect(timersOf(fast(own)).leaderLease).toBe(leaderLease);
  });

  it("for a variable of the environment", () => {
    const own = { HTTP2_PING_TIMEOUT_SECONDS: "9", GOGC: "50" };
    const { cluster } = settings(controllerManager({ extraEnvs: listed(own) }));
    expect(valueAt(cluster, "controllerManager.extraEnvs")).toEqual(listed({ ...pings, ...own }));
  });
});

it("keeps all settings of the hardened profile", () => {
  const profile = withProfile(fast({}, { profile: "hardened" })).kubernetes;
  const both = effectiveSettings(fast({}, { profile: "hardened" })).kubernetes;
  const added = { apiServer: tolerations, controllerManager: { ...periods, ...election } };
  for (const [component, timers] of Object.entries(added)) {
    const path = `${component}.extraArgs`;
    expect(valueAt(both.cluster, path)).toEqual([
      ...listed(timers),
      ...(valueAt(profile.cluster, path) as object[]),
    ]);
  }
  expect(both).toMatchObject({
    cluster: { apiServer: { extraVolumes: valueAt(profile.cluster, "apiServer.extraVolumes") } },
    kubelet: { ...profile.kubelet, nodeLeaseDurationSeconds: 12 },
    files: profile.files,
  });
});
