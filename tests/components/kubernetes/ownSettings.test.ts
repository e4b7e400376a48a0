import yaml from "js-yaml";

import { valueAt } from "../../../config/common/tree";
import { plan, standardInput, type Plan } from "../../support/product";
import { agent, withOwnSettings, type OwnSettingsOf } from "../../support/stackFile";

const cluster = (own: OwnSettingsOf, more = {}): Promise<Plan> =>
  plan({ ...withOwnSettings(own), ...agent, ...more });
const parameters = (product: Plan, step: string) => standardInput(product.command(step)).parameters;
const patchesOf = (product: Plan, step: string): unknown =>
  JSON.parse(parameters(product, step)["PATCHES"] ?? "{}");
const ownApiServer = (product: Plan): unknown =>
  valueAt(yaml.loadAll(parameters(product, "cp2-update")["OWN_CONFIG"] ?? "")[1], "apiServer");
const apiServer = (settings: object) => ({ cluster: { apiServer: settings } });
const labeled = (by: string) => ({ metadata: { labels: { by } } });

let plain: Plan;
beforeAll(async () => (plain = await cluster({})));

it.each<[OwnSettingsOf, string[]]>([
  [{ cp2: { cluster: {}, patches: {}, kubelet: {} }, kubernetes: { patches: {} } }, []],
  [{ w1: { kubelet: { maxPods: 50 } } }, ["verify", "w1-join", "w1-update"]],
  [{ w1: { kubeletArguments: { v: 4 } } }, ["verify", "w1-prepare", "w1-update"]],
  [{ cp2: { containerdSettings: { enable_cdi: true } } }, ["cp2-prepare", "cp2-update", "verify"]],
  [
    { cp2: apiServer({ extraArgs: { v: 4 } }) },
    ["cp2-own-settings", "cp2-update", "cp2-verify-kubelets", "verify"],
  ],
])("%j changes the steps %j", async (own, steps) => {
  const product = await cluster(own);
  const changed = [...product.commands]
    .filter(([name, one]) => one.inputs["stdin"] !== plain.commands.get(name)?.inputs["stdin"])
    .map(([name]) => name)
    // It has a digest of the preparation.
    .filter((name) => !name.endsWith("-preflight"));
  expect(changed.sort()).toEqual(steps);
});

it("merges a control plane's lists by name, and keeps them out of kubeadm's record", async () => {
  const volume = (name: string, path: string) => ({ name, hostPath: path, mountPath: path });
  const product = await cluster({
    kubernetes: {
      files: {
        "audit.yaml": "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{ level: None }]\n",
      },
      ...apiServer({
        extraArgs: { event_ttl: "1h", v: 2 },
        extraVolumes: [volume("a", "/a"), volume("b", "/b")],
        extraEnvs: [{ name: "A", value: "1" }],
      }),
    },
    cp2: apiServer({
      extraArgs: { "event-ttl": "2h", "audit-policy-file": "/etc/kubernetes/files/audit.yaml" },
      extraVolumes: [volume("a", "/own")],
      extraEnvs: [{ name: "B", value: "2" }],
    }),
  });
  expect(ownApiServer(product)).toMatchObject({
    extraArgs: [
      { name: "shutdown-watch-termination-grace-period" },
      { name: "kubelet-certificate-authority" },
      { name: "encryption-provider-config" },
      { name: "event-ttl", value: "2h" },
      { name: "v", value: "2" },
      { name: "audit-policy-file" },
    ],
    extraVolumes: [volume("a", "/own"), volume("b", "/b"), { name: "kubeadm-ha-files" }],
    extraEnvs: [{ name: "A" }, { name: "B" }],
  });
  expect(parameters(product, "cp2-update")["KUBEADM_CONFIG"]).not.toMatch(/2h|audit|\/own/);
});

it("merges the map of arguments of Kubernetes 1.30", async () => {
  const product = await cluster({
    kubernetes: { version: "1.30.14", ...apiServer({ extraArgs: { event_ttl: "1h", v: 2 } }) },
    cp2: apiServer({ extraArgs: [{ name: "event-ttl", value: "2h" }] }),
  });
  expect(valueAt(ownApiServer(product), "extraArgs")).toEqual({
    "shutdown-watch-termination-grace-period": "3s",
    "kubelet-certificate-authority": "/etc/kubernetes/pki/ca.crt",
    "encryption-provider-config": "/etc/kubernetes/files/kubeadm-ha-encryption.yaml",
    "event-ttl": "2h",
    v: "2",
  });
});

it("keeps the profile and its encryption, where a control plane's arguments leave room", async () => {
  const cp2 = apiServer({ extraArgs: { "oidc-client-id": "a" } });
  const own = JSON.stringify(ownApiServer(await cluster({ cp2 }, { profile: "hardened" })));
  expect(own).toContain("encryption-provider-config");
  expect(own).toContain("audit-log-maxage");
  expect(own).not.toContain("authentication-config");
});

it("starts nodes with the shared patches and their kubelet's, and adds a control plane's own", async () => {
  const kubelet = { maxPods: 50 };
  const own = { kubelet, patches: { etcd: labeled("one") } };
  const product = await cluster(
    { kubernetes: { patches: { etcd: labeled("all") } }, cp1: own, cp2: own, w1: { kubelet } },
    { restore: { from: "latest", reason: "2027-03-01 all lost" } },
  );
  const ofKubelet = { "kubeletconfiguration+merge.json": kubelet };
  const first = { "etcd0+strategic.json": labeled("all"), ...ofKubelet };
  for (const step of ["init", "restore", "cp2-join"]) {
    expect(patchesOf(product, step)).toEqual(first);
    expect(parameters(product, step)["KUBEADM_CONFIG"]).toContain("/var/lib/kubeadm-ha/patches");
  }
  for (const step of ["cp2-update", "cp2-own-settings"])
    expect(patchesOf(product, step)).toEqual({ ...first, "etcd1+strategic.json": labeled("one") });
  for (const step of ["w1-join", "w1-update"]) expect(patchesOf(product, step)).toEqual(ofKubelet);
});

it("updates control planes with own settings once more after each join, in turn", async () => {
  const own = apiServer({ extraArgs: { v: 4 } });
  const product = await cluster({ cp1: own, cp2: own });
  expect(product.edges("cp1-own-settings")).toContain("reconcile-members");
  expect(product.edges("cp2-own-settings")).toContain("cp1-own-settings");
  expect(product.edges("verify")).toContain("cp2-own-settings");
  expect(product.commands.has("cp3-own-settings")).toBe(false);
  const uid = parameters(product, "cp2-own-settings")["JOINED_AS"] ?? "";
  expect(parameters(product, "verify")["NODES"]).toContain(` ${uid} `);
});
