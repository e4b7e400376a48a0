import { withSafeDefaults } from "../../../cli/commands/adopt/safeDefaults";
import { Overrides } from "../../../cli/shared/setup/overrides";
import { requestsServingCertificates } from "../../../config/facts/servingCertificates";
import { effectiveSettings } from "../../../config/presets/effectiveSettings";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

function settled(kubernetes: object, { entries = {}, set = [] as string[] } = {}) {
  const found = { settings: { kubernetes }, entries, secrets: {}, nodeNames: ["cp1", "w1"] };
  const { settings, findings } = withSafeDefaults(found, new Overrides([], set));
  const written: any = settings["kubernetes"] ?? {};
  const spec = specOf(stackFile({}, { kubernetes: { ...written, version: "1.37.2" } }));
  const notes = findings.map(({ hosts, problem }) => `${hosts.join()}: ${problem}`).join("\n");
  return { written, spec: effectiveSettings(spec), notes };
}

const verification = { "kubelet-certificate-authority": "/etc/kubernetes/pki/ca.crt" };

it.each([
  [{}, {}],
  [{ systemReserved: { memory: "384Mi" } }, { memory: "384Mi" }],
  [{ systemReserved: { cpu: "100m" } }, { cpu: "100m" }],
  [{ kubeReserved: { cpu: "100m" } }, {}],
  [{ systemReserved: { memory: "384Mi" }, kubeReserved: { memory: "1Gi" } }, { memory: "384Mi" }],
])("kubelets with %j go on reserving %j for the system", (kubelet, reserved) => {
  expect(settled({ kubelet }).spec.kubernetes.kubelet["systemReserved"]).toEqual(reserved);
});

it("the reservation counts as off while one node has none", () => {
  const reserving = { kubeletArguments: { "kube-reserved": "memory=1Gi" } };
  expect(settled({}, { entries: { cp1: reserving } }).notes).toContain("systemReserved");
  const entries = { cp1: reserving, w1: reserving };
  expect(settled({}, { entries }).notes).not.toContain("systemReserved");
});

it("leaves the approval to the user if the API servers do not verify the kubelets", () => {
  const { spec, notes } = settled({ kubelet: { serverTLSBootstrap: true } });
  expect(requestsServingCertificates(spec)).toBe(false);
  expect(spec.kubernetes.kubelet["serverTLSBootstrap"]).toBe(true);
  expect(notes).toMatch(/^cp1,w1: .*approving that stays your job/m);
});

it.each([
  ["have their own certificates", { tlsCertFile: "/etc/kubelet.crt" }, []],
  [
    "stay the user's",
    { serverTLSBootstrap: true },
    ["kubernetes.kubeletServingCertificates=false"],
  ],
])("API servers keep verifying kubelets that %s", (_, kubelet, set) => {
  const { written } = settled({ kubeletServingCertificates: true, kubelet }, { set });
  expect(written).toMatchObject({
    kubeletServingCertificates: false,
    kubelet,
    cluster: { apiServer: { extraArgs: verification } },
  });
});

it.each(["metricsServer=true", "profile=hardened"])("%s gets serving certificates", (setting) => {
  expect(requestsServingCertificates(settled({}, { set: [setting] }).spec)).toBe(true);
});
