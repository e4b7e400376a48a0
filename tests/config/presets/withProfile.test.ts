import yaml from "js-yaml";

import { validate } from "../../../config/checks/validate";
import { argumentValues } from "../../../config/common/extraArgs";
import { valueAt } from "../../../config/common/tree";
import { podSecurityExemptions, withProfile } from "../../../config/presets/withProfile";
import type { Spec, SpecInput } from "../../../config/schema/spec";
import { controlPlaneFilesProblems } from "../../../config/sources/controlPlaneFiles";
import { specOf } from "../../support/spec";
import { agent, stackFile } from "../../support/stackFile";

type Kubernetes = Partial<SpecInput["kubernetes"]>;

const hardened = (own: Kubernetes = {}, more: Partial<SpecInput> = {}): Spec =>
  specOf(
    stackFile({}, { profile: "hardened", kubernetes: { version: "1.37.2", ...own }, ...more }),
  );
const settings = (own?: Kubernetes): Spec["kubernetes"] => withProfile(hardened(own)).kubernetes;
const apiServer = (extraArgs: object, more: object = {}): Kubernetes => ({
  cluster: { apiServer: { extraArgs, ...more } },
});
const argument = ({ cluster }: Spec["kubernetes"], name: string): readonly unknown[] =>
  argumentValues(cluster["apiServer"], name);

it("changes nothing without the profile", () => {
  const spec = specOf(stackFile());
  expect(withProfile(spec)).toBe(spec);
  expect(podSecurityExemptions(spec)).toBeUndefined();
});

it.each([30, 31, 32, 33, 34, 35, 36, 37])(
  "has only settings that Kubernetes 1.%i knows, and the files that they name",
  (minor) => {
    const { version, cluster, kubelet, files } = settings({ version: `1.${minor}.3` });
    const kubernetes = { version, cluster, kubelet, files };
    expect(validate({ ...stackFile({}, { kubernetes }), ...agent })).toMatchObject({ ok: true });
    expect(controlPlaneFilesProblems(kubernetes, undefined)).toEqual([]);
    expect(Array.isArray(valueAt(cluster, "scheduler.extraArgs"))).toBe(minor > 30);
  },
);

it.each([
  ["1.31.4", undefined],
  ["1.33.4", "apiserver.config.k8s.io/v1beta1"],
  ["1.34.3", "apiserver.config.k8s.io/v1"],
])("limits anonymous access as Kubernetes %s can", (version, apiVersion) => {
  const all = settings({ version });
  const text = all.files["hardened-authentication.yaml"] ?? "";
  expect(valueAt(yaml.load(text), "apiVersion")).toBe(apiVersion);
  expect(argument(all, "authentication-config")).toHaveLength(apiVersion ? 1 : 0);
});

describe("the user's settings win", () => {
  it.each(["1.30.3", "1.37.2"])(
    "over an argument of Kubernetes %s, however they spell it",
    (version) => {
      const all = settings({
        version,
        ...apiServer({ "audit-log-maxage": 90, audit_log_maxsize: 5 }),
      });
      expect(argument(all, "audit-log-maxage")).toEqual(["90"]);
      expect(argument(all, "audit-log-maxsize")).toEqual([]);
      expect(argument(all, "audit-log-maxbackup")).toEqual(["10"]);
    },
  );

  it("over a key of the kubelet, also an empty one", () => {
    const { kubelet } = settings({ kubelet: { podPidsLimit: 100, tlsCipherSuites: null } });
    expect(kubelet).toEqual({ podPidsLimit: 100, tlsCipherSuites: null, seccompDefault: true });
  });

  it("over a file, by its name or by the argument", () => {
    const own = { files: { "hardened-admission.yaml": "own" } };
    expect(settings(own).files["hardened-admission.yaml"]).toBe("own");
    expect(podSecurityExemptions(hardened(own))).toBeUndefined();
    const named = apiServer({ "admission-control-config-file": "/etc/own.yaml" });
    expect(Object.keys(settings(named).files)).not.toContain("hardened-admission.yaml");
    expect(podSecurityExemptions(hardened(named))).toBeUndefined();
  });

  it.each(["oidc-issuer-url", "anonymous-auth"])(
    "with %s, which excludes the profile's authentication",
    (name) => {
      const all = settings(apiServer({ [name]: "true" }));
      expect(argument(all, "authentication-config")).toEqual([]);
      expect(Object.keys(all.files)).not.toContain("hardened-authentication.yaml");
    },
  );

  it("and keep their volumes, beside which that of the audit log is only there if it is used", () => {
    const extraVolumes = [{ name: "own", hostPath: "/own", mountPath: "/own" }];
    const volumes = (extraArgs: object): unknown =>
      valueAt(settings(apiServer(extraArgs, { extraVolumes })), "cluster.apiServer.extraVolumes");
    expect(volumes({})).toMatchObject([...extraVolumes, { hostPath: "/var/log/kubeadm-ha/audit" }]);
    expect(volumes({ "audit-log-path": "/var/log/kubeadm-ha/audit/own.log" })).toHaveLength(2);
    expect(volumes({ "audit-log-path": "/own/audit.log" })).toEqual(extraVolumes);
  });
});

it("exempts only the namespaces that the cluster has", () => {
  expect(podSecurityExemptions(hardened())).toEqual(["kube-system", "kube-flannel"]);
  const network = { cni: { plugin: "none" } } as const;
  expect(podSecurityExemptions(hardened({}, { network }))).toEqual(["kube-system"]);
});
