import { readFileSync } from "node:fs";

import { warningsOf } from "../../../config/checks/warnings";
import { objectionText } from "../../../config/common/failure";
import { argumentControls, kubeletControls, otherControls } from "../../../config/presets/controls";
import { weakenedControls } from "../../../config/presets/weakenedControls";
import { withProfile } from "../../../config/presets/withProfile";
import type { Spec, SpecInput } from "../../../config/schema/spec";
import { stackFileOf } from "../../../config/sources/stackFile";
import { specOf } from "../../support/spec";
import { stackFile, withOwnSettings } from "../../support/stackFile";

type Kubernetes = Partial<SpecInput["kubernetes"]>;

const hardened = (own: Kubernetes = {}, more: Partial<SpecInput> = {}): Spec =>
  specOf(
    stackFile({}, { profile: "hardened", kubernetes: { version: "1.37.2", ...own }, ...more }),
  );
const idsIn = (warnings: readonly string[]): string[] =>
  warnings.map((one) => /profile: (?:CIS )?(.*)\.\n/.exec(one)?.[1] ?? one);
const weakened = (own?: Kubernetes, more?: Partial<SpecInput>): string[] =>
  idsIn(weakenedControls(hardened(own, more), {}).map(objectionText));
const apiServer = (extraArgs: object): Kubernetes => ({ cluster: { apiServer: { extraArgs } } });
const withFile = (argument: string, content: object): Kubernetes => ({
  ...apiServer({ [argument]: "/etc/kubernetes/files/own.yaml" }),
  files: { "own.yaml": JSON.stringify(content) },
});

it("finds nothing in the profile alone, nor if the user repeats all its settings and files", () => {
  expect(weakened()).toEqual([]);
  expect(weakenedControls(withProfile(hardened()), {})).toEqual([]);
});

it("says nothing without the profile", () => {
  expect(weakened(apiServer({ profiling: true }), { profile: "default" })).toEqual([]);
});

it("names the setting, the control and the fix", () => {
  expect(
    weakenedControls(hardened(apiServer({ "audit-log-maxage": 7 })), {}).map(objectionText),
  ).toEqual([
    "kubernetes.cluster.apiServer.extraArgs.audit-log-maxage weakens the hardened profile: CIS 1.2.17.\n" +
      "  fix: it must be at least 30; see kubeadm-ha/docs/configure/hardening.md",
  ]);
});

it.each<[Kubernetes, string[]]>([
  [apiServer({ profiling: true, "token-auth-file": "/tokens" }), ["1.2.2", "1.2.15"]],
  [apiServer({ profiling: "False", "audit-log-maxage": 365, "audit-log-maxbackup": 0 }), []],
  [apiServer({ "audit-log-path": "" }), ["1.2.16"]],
  [apiServer({ "enable-admission-plugins": "AlwaysPullImages" }), ["1.2.3", "1.2.14"]],
  [
    apiServer(
      ["NodeRestriction", "DenyServiceExternalIPs,AlwaysPullImages"].map((value) => ({
        name: "enable-admission-plugins",
        value,
      })),
    ),
    [],
  ],
  [
    apiServer({ "disable-admission-plugins": "PodSecurity,ServiceAccount" }),
    ["1.2.12", "Pod Security"],
  ],
  [apiServer({ "authorization-mode": "AlwaysAllow" }), ["1.2.6", "1.2.7", "1.2.8"]],
  [apiServer({ "tls-cipher-suites": "TLS_RSA_WITH_AES_128_GCM_SHA256" }), ["1.2.29"]],
  [apiServer({ "tls-cipher-suites": "TLS_AES_256_GCM_SHA384" }), []],
  [apiServer({ "oidc-issuer-url": "https://id.example.com" }), ["1.2.1"]],
  [apiServer({ "anonymous-auth": true }), ["1.2.1"]],
  [{ version: "1.31.4" }, ["1.2.1"]],
  [{ version: "1.31.4", ...withFile("authentication-config", { jwt: [] }) }, ["1.2.1"]],
  [{ cluster: { scheduler: { extraArgs: { "bind-address": "0.0.0.0" } } } }, ["1.4.2"]],
  [{ cluster: { etcd: { local: { extraArgs: { "client-cert-auth": false } } } } }, ["2.2"]],
  [
    { kubelet: { seccompDefault: false, podPidsLimit: -1, readOnlyPort: 10255 } },
    ["4.2.4", "4.2.13", "4.2.14"],
  ],
  [{ kubelet: { seccompDefault: null, rotateCertificates: null } }, ["4.2.14"]],
  [{ kubelet: { podPidsLimit: 512 } }, []],
  [{ kubelet: { authentication: { anonymous: { enabled: true } } } }, ["4.2.1"]],
  [{ kubeletArguments: { "seccomp-default": false } }, ["4.2.14"]],
  [{ kubelet: { seccompDefault: false }, kubeletArguments: { "seccomp-default": true } }, []],
  [{ kubeProxy: { metricsBindAddress: "0.0.0.0:10249" } }, ["4.3.1"]],
  [{ kubeletServingCertificates: false }, ["1.2.5, 4.2.9"]],
  [{ kubelet: { serverTLSBootstrap: false } }, ["1.2.5, 4.2.9"]],
  [
    {
      kubeletServingCertificates: false,
      ...apiServer({ "kubelet-certificate-authority": "/ca.crt" }),
    },
    [],
  ],
])("judges %j", (own, ids) => {
  expect(weakened(own)).toEqual(ids);
});

it("names the components that monitoring opens", () => {
  const monitoring = { scrapers: ["192.168.1.40"] };
  expect(weakened({}, { monitoring })).toEqual(["1.3.7, 1.4.2, 4.3.1"]);
  const cluster = { scheduler: { extraArgs: { "bind-address": "127.0.0.1" } } };
  expect(weakened({ cluster }, { monitoring })).toEqual(["1.3.7, 4.3.1"]);
});

describe("the user's files", () => {
  const podSecurity = (enforce: string): object => ({
    plugins: [{ name: "PodSecurity", configuration: { defaults: { enforce } } }],
  });
  const secrets = { resources: [{ group: "", resources: ["secrets"] }] };

  it.each<[string, object, string[]]>([
    ["authentication-config", { jwt: [] }, ["1.2.1"]],
    ["authentication-config", { anonymous: { conditions: [{ path: "/version" }] } }, ["1.2.1"]],
    ["authentication-config", { anonymous: { conditions: [{ path: "/readyz" }] } }, []],
    ["authorization-config", { authorizers: [{ type: "RBAC" }] }, ["1.2.6 to 1.2.8"]],
    ["authorization-config", { authorizers: [{ type: "Node" }, { type: "RBAC" }] }, []],
    ["admission-control-config-file", podSecurity("baseline"), ["Pod Security"]],
    ["admission-control-config-file", podSecurity("restricted"), []],
    ["audit-policy-file", { rules: [{ level: "Metadata" }] }, []],
    [
      "audit-policy-file",
      { rules: [{ level: "None", ...secrets }, { level: "Metadata" }] },
      ["3.2.2"],
    ],
    [
      "audit-policy-file",
      { rules: [{ level: "Request", verbs: ["create"] }, { level: "Metadata" }] },
      ["3.2.2"],
    ],
    ["audit-policy-file", { rules: [{ level: "Metadata", ...secrets }, { level: "Request" }] }, []],
  ])("are judged: %s with %j", (argument, content, ids) => {
    expect(weakened(withFile(argument, content))).toEqual(ids);
  });

  it("are judged if they have the name of the profile's", () => {
    const files = { "hardened-admission.yaml": JSON.stringify(podSecurity("privileged")) };
    expect(weakened({ files })).toEqual(["Pod Security"]);
  });

  it("are judged if they are secret and can be read, without showing them", () => {
    const own = apiServer({ "encryption-provider-config": "/etc/kubernetes/files/own.yaml" });
    const spec = { ...hardened(own), name: "prod" };
    const secretbox = { secretbox: { keys: [{ name: "one", secret: "open-sesame" }] } };
    const warnings = (providers: readonly object[], isRead = true): string[] => {
      const text = JSON.stringify({ resources: [{ resources: ["secrets"], providers }] });
      const file = stackFileOf(
        { fileName: "Pulumi.prod.yaml", defaultName: "prod", encryptedKeys: [] },
        { secretFiles: JSON.stringify({ "own.yaml": text }) },
      );
      return warningsOf({ ...file, unreadSecrets: isRead ? [] : ["secretFiles"] }, spec).map(
        objectionText,
      );
    };
    expect(warnings([secretbox, { identity: {} }])).toEqual([]);
    expect(idsIn(warnings([{ identity: {} }, secretbox]))).toEqual(["1.2.28"]);
    expect(warnings([{ identity: {} }, secretbox]).join()).not.toContain("open-sesame");
    expect(warnings([{ identity: {} }, secretbox], false)).toEqual([]);
  });
});

it("the manual lists every control that a warning can name", () => {
  const page = readFileSync("docs/configure/hardening.md", "utf8");
  const listed = [...page.matchAll(/\b(\d\.(?:\d\.)?)(\d+)(?: to \1(\d+))?\b/g)].flatMap(
    ([, section = "", first, last = first]) =>
      Array.from(
        { length: Number(last) - Number(first) + 1 },
        (_, i) => `${section}${Number(first) + i}`,
      ),
  );
  const controls = [
    ...Object.values(argumentControls).flat(),
    ...kubeletControls.map(([one]) => one),
    ...otherControls,
  ];
  const ids = controls.flatMap(({ id }) => id.match(/[\d.]+/g) ?? []);
  expect(ids.filter((id) => !listed.includes(id))).toEqual([]);
});

it("names the entry whose own settings weaken a control, and a shared setting only once", () => {
  const file = withOwnSettings({
    kubernetes: { kubelet: { readOnlyPort: 10255 } },
    cp2: apiServer({ profiling: true }),
    w1: { kubelet: { seccompDefault: false, rotateCertificates: null } },
  });
  const warnings = weakenedControls(specOf({ ...file, profile: "hardened" }), {}).map(
    objectionText,
  );
  expect(warnings.map((one) => one.split(" ")[0])).toEqual([
    "kubernetes.kubelet.readOnlyPort",
    "controlPlanes[1].cluster.apiServer.extraArgs.profiling",
    "workers[0].kubelet.seccompDefault",
    "workers[0].kubelet.rotateCertificates",
  ]);
});
