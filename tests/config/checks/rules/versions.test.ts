import { ipvsProblems } from "../../../../config/checks/rules/versions";
import { validate } from "../../../../config/checks/validate";
import { supportedMinors, unknownMinor } from "../../../../config/constants/versions";
import { specOf } from "../../../support/spec";
import { stackFile } from "../../../support/stackFile";

const unknown = `1.${unknownMinor}.0`;

function problems(kubernetes: object): string[] {
  const result = validate({ ...stackFile(), kubernetes });
  return result.ok ? [] : result.problems.map(({ path, message }) => `${path}: ${message}`);
}

describe("the minor version after the known ones", () => {
  it.each([undefined, unknownMinor - 1, unknownMinor + 1])(
    "is refused with allowUnknownMinor: %s, and the refusal names both ways on",
    (allowUnknownMinor) => {
      expect(problems({ version: unknown, allowUnknownMinor })).toEqual([
        `kubernetes.version: ${unknown} is newer than this kubeadm-ha, which knows Kubernetes up to 1.${supportedMinors.highest}; update kubeadm-ha (kubeadm-ha/docs/operate/updating.md), or set kubernetes.allowUnknownMinor: ${unknownMinor} to use 1.${unknownMinor} unchecked`,
      ]);
    },
  );

  it("is accepted if the setting names it", () => {
    expect(problems({ version: unknown, allowUnknownMinor: unknownMinor })).toEqual([]);
  });

  it("still lacks what a known version has removed", () => {
    const kubeletArguments = { "pod-infra-container-image": "pause" };
    expect(
      problems({ version: unknown, allowUnknownMinor: unknownMinor, kubeletArguments }),
    ).toEqual([expect.stringContaining("Kubernetes has this only up to 1.34")]);
  });
});

it("no setting allows the minor version after that", () => {
  const later = unknownMinor + 1;
  expect(problems({ version: `1.${later}.0`, allowUnknownMinor: later })).toEqual([
    expect.stringContaining(`kubernetes.allowUnknownMinor only reaches 1.${unknownMinor}`),
  ]);
});

it.each([true, 1.39, "1.39"])("allowUnknownMinor: %j gets an example", (allowUnknownMinor) => {
  expect(problems({ version: "1.36.8", allowUnknownMinor })).toEqual([
    expect.stringContaining(`such as ${unknownMinor} for Kubernetes 1.${unknownMinor}`),
  ]);
});

it.each([
  ["1.39.0", undefined, 0],
  ["1.40.0", undefined, 1],
  ["1.42.0", true, 0],
  ["1.43.0", true, 1],
])("ipvs in %s with the feature gate %s has %d problems", (version, KubeProxyIPVS, count) => {
  const kubeProxy = { mode: "ipvs", featureGates: { KubeProxyIPVS } };
  const kubernetes = { ...specOf(stackFile()).kubernetes, version, kubeProxy };
  expect(ipvsProblems({ kubernetes })).toHaveLength(count);
});
