import { podNetworkWarnings, versionWarnings } from "../../../config/checks/versionWarnings";
import { supportedMinors, unknownMinor } from "../../../config/constants/versions";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

jest.unmock("../../../config/checks/versionWarnings");

/** Before all ends of life. */
const early = "2025-01-01";

function problems(kubernetes: object, day = early, more: object = {}): string[] {
  const spec = specOf({ ...stackFile(), kubernetes, ...more } as any);
  return versionWarnings(spec, new Date(day)).map(({ problem }) => problem);
}

it.each([
  ["2027-03-29T23:59Z", []],
  ["2027-03-30", ["reaches its end of life on 2027-06-28, and then gets no security fixes"]],
  ["2027-06-27T23:59Z", ["reaches its end of life on 2027-06-28, and then gets no security fixes"]],
  ["2027-06-28", ["reached its end of life on 2027-06-28, and gets no security fixes"]],
])("the end of life of 1.36 on %s", (day, texts) => {
  expect(problems({ version: "1.36.8" }, day)).toEqual(
    texts.map((end) => `Kubernetes 1.36 ${end}`),
  );
});

it("the end of the highest known version asks for a newer kubeadm-ha", () => {
  const kubernetes = { version: `1.${supportedMinors.highest}.99` };
  expect(versionWarnings(specOf(stackFile({}, { kubernetes })), new Date("2099-01-01"))).toEqual([
    { problem: expect.any(String), fix: expect.stringMatching(/^update kubeadm-ha, and upgrade/) },
  ]);
});

it("a pool that is held at a version that has ended is named", () => {
  const more = {
    pools: [{ name: "gpu", kubeletVersion: "1.34.3" }],
    workers: [{ name: "w1", address: "192.168.1.99", pool: "gpu" }],
  };
  expect(problems({ version: "1.36.8" }, "2027-01-01", more)).toEqual([
    "the pool gpu holds its kubelets at 1.34.3, and Kubernetes 1.34 reached its end of life on 2026-10-27, and gets no security fixes",
  ]);
});

it.each([
  ["1.34.1", /StatefulSets/, "1.34.2"],
  ["1.37.0", /scheduler/, "1.37.3"],
  ["1.37.2", /CSINode/, "1.37.3"],
])("%s has a known fault", (version, harm, fixed) => {
  expect(problems({ version })).toEqual([expect.stringMatching(harm)]);
  expect(problems({ version: fixed })).toEqual([]);
});

it("ipvs is about to end, unless the cluster has no kube-proxy", () => {
  const kubernetes = { version: "1.36.8", kubeProxy: { mode: "ipvs" } };
  expect(problems(kubernetes)).toEqual([
    "kube-proxy's mode ipvs is to be switched off in Kubernetes 1.40, and removed in 1.43",
  ]);
  const without = { ...kubernetes, cluster: { proxy: { disabled: true } } };
  expect(problems(without, early, { network: { cni: { plugin: "none" } } })).toEqual([]);
});

it("a setting is named in the last minor version that has it", () => {
  const kubeletArguments = { "pod-infra-container-image": "pause" };
  expect(problems({ version: "1.33.4", kubeletArguments })).toEqual([]);
  expect(problems({ version: "1.34.3", kubeletArguments })).toEqual([
    "Kubernetes 1.35 no longer has kubernetes.kubeletArguments.pod-infra-container-image",
  ]);
});

it("the arguments of 1.30 do not end, although kubeadm 1.31 wants them in another form", () => {
  const cluster = { apiServer: { extraArgs: { "audit-log-maxage": "30" } } };
  expect(problems({ version: "1.30.14", cluster })).toEqual([]);
});

describe("kubernetes.allowUnknownMinor", () => {
  it("says what is unchecked once the version is of that minor version", () => {
    const allowUnknownMinor = unknownMinor;
    expect(problems({ version: "1.36.8", allowUnknownMinor })).toEqual([]);
    expect(problems({ version: `1.${unknownMinor}.0`, allowUnknownMinor })).toEqual([
      expect.stringMatching(/^kubeadm-ha does not know Kubernetes 1\.\d+, .* Unchecked are: /),
    ]);
  });

  it("stays valid after an update of kubeadm-ha, and asks to be removed", () => {
    expect(problems({ version: "1.36.8", allowUnknownMinor: 36 })).toEqual([
      expect.stringMatching(/^kubernetes\.allowUnknownMinor: 36 has no effect/),
    ]);
  });
});

it.each([
  ["cilium", "1.32.13", 1],
  ["cilium", "1.33.0", 0],
  ["cilium", "1.36.8", 0],
  ["cilium", "1.37.4", 1],
  ["flannel", "1.37.4", 0],
])("%s with Kubernetes %s has %d warnings", (plugin, version, count) => {
  const file = stackFile({}, { kubernetes: { version }, network: { cni: { plugin } } } as any);
  expect(podNetworkWarnings(specOf(file))).toHaveLength(count);
});
