import { weakenedControls } from "../../../config/presets/weakenedControls";
import { withProfile } from "../../../config/presets/withProfile";
import { specOf } from "../../support/spec";
import { withPools } from "../../support/stackFile";
import { problemsOf } from "../problemLines";

const file = (version: string, pool: object, kubernetes: object = {}, own: object = {}) => ({
  ...withPools([{ name: "db", ...pool }], [{ pool: "db", ...own }, {}]),
  kubernetes: { version, ...kubernetes },
});
const held = { kubeletVersion: "1.33.4" };

it.each(["1.37.2", "1.37.0", "1.36.7", "1.34.0"])(
  "1.37.2 accepts kubelets with %s",
  (kubeletVersion) => {
    expect(problemsOf(file("1.37.2", { kubeletVersion }))).toEqual([]);
  },
);

it.each([
  ["1.37.2", "1.37.3", /1.37.3 is newer than kubernetes.version.*choose 1.37.2 or an older/],
  ["1.37.2", "1.33.13", /too old for Kubernetes 1.37.2.*to 1.34 or later before .* beyond 1.36$/],
  ["1.31.4", "1.29.1", /not supported; choose a version from 1.30 on/],
  ["1.37.2", "v1.36", /must be an exact version/],
])("%s refuses kubelets with %s", (version, kubeletVersion, message) => {
  const problems = problemsOf(file(version, { kubeletVersion }));
  expect(problems).toEqual([expect.stringMatching(message)]);
  expect(problems[0]).toMatch(/^pools\[0\].kubeletVersion: /);
});

it("only a pool has a version of its own", () => {
  expect(problemsOf(file("1.34.3", {}, {}, held))).toEqual([
    expect.stringMatching(/^workers\[0\].kubeletVersion: /),
  ]);
});

describe("what the older kubelet does not know", () => {
  const kubelet = { featureGates: { EnvFiles: true }, tlsCurvePreferences: [29] };

  it("is refused once in the settings of all nodes, with the pool's name", () => {
    expect(problemsOf(file("1.36.7", held, { kubelet })).sort()).toEqual([
      "kubernetes.kubelet.featureGates.EnvFiles: the pool db holds its kubelets back, and Kubernetes has this only from 1.34 on, and not in 1.33.4; remove it until that pool has followed, or set it only for other pools and nodes",
      expect.stringMatching(/^kubernetes.kubelet.tlsCurvePreferences: the pool db .* from 1.36 on/),
    ]);
    const kubeletArguments = { "feature-gates": "EnvFiles=true" };
    expect(problemsOf(file("1.36.7", held, { kubeletArguments }))).toEqual([
      expect.stringMatching(/^kubernetes.kubeletArguments.feature-gates.EnvFiles: the pool db /),
    ]);
  });

  it("is refused in the pool, and in its workers' entries", () => {
    const paths = (input: object) => problemsOf(input).map((line) => line.split(".kubelet")[0]);
    expect(paths(file("1.36.7", { ...held, kubelet }))).toEqual(["pools[0]", "pools[0]"]);
    expect(paths(file("1.36.7", held, {}, { kubelet }))).toEqual(["workers[0]", "workers[0]"]);
  });

  it("is accepted for the other components", () => {
    const cluster = { apiServer: { extraArgs: { "feature-gates": "EnvFiles=true" } } };
    const kubernetes = { cluster, kubeProxy: { featureGates: { EnvFiles: true } } };
    expect(problemsOf(file("1.34.3", { ...held, kubelet: { maxPods: 9 } }, kubernetes))).toEqual(
      [],
    );
  });
});

it("a pool keeps what only its older kubelet knows, until it follows", () => {
  const kubeletArguments = { "register-schedulable": true };
  expect(problemsOf(file("1.34.3", { ...held, kubeletArguments }))).toEqual([]);
  expect(problemsOf(file("1.34.3", { kubeletArguments }))).toEqual([
    expect.stringContaining("only up to 1.33"),
  ]);
});

it("a mistake in the settings of all nodes is not blamed on the pool", () => {
  expect(problemsOf(file("1.34.3", held, { kubelet: { maxPod: 1 } }))).toEqual([
    "kubernetes.kubelet.maxPod: unknown key; did you mean maxPods?",
  ]);
});

it("the hardened profile is not weakened by a pool's version, and the oldest kubelet knows its settings", () => {
  const oldest = { kubeletVersion: "1.30.3" };
  const spec = specOf({ ...file("1.33.4", oldest), profile: "hardened" });
  expect(weakenedControls(spec, {})).toEqual([]);
  const { kubelet, kubeletArguments } = withProfile(spec).kubernetes;
  expect(Object.keys(kubelet).length).toBeGreaterThan(0);
  expect(problemsOf(file("1.33.4", oldest, { kubelet, kubeletArguments }))).toEqual([]);
});
