import { readFileSync } from "node:fs";

import * as pulumi from "@pulumi/pulumi";

import { replacementRefusal } from "../../../components/engine/replacementHook";
import { formerState } from "../../support/formerState";
import { plan } from "../../support/product";
import { agent, stackFile } from "../../support/stackFile";

it("the replacement of a key is refused with its name and a fix", () => {
  const text = replacementRefusal(
    "urn:pulumi:prod::kubeadm-ha::a$tls:index/privateKey:PrivateKey::cluster-ca",
    "identity",
    "cluster",
  );
  expect(text).toMatch(/^cluster-ca is part of the cluster's identity and cannot be replaced/);
  expect(text).toContain("pulumi up --replace '**Command::*'");
});

it("the refusal for a host in maintenance advises whole names, which select no other host", () => {
  const urn = "urn:pulumi:prod::infra::a$command:remote:Command::prod-gpu-w1-claim";
  expect(replacementRefusal(urn, "maintenance", "prod")).toContain(
    "--replace '**Command::prod-HOST-STEP'",
  );
});

it("a Pulumi that cannot list a stack's resources stops the run, with a version that can", async () => {
  const unknown = ({ token }: { token: string }): never => {
    // As gRPC reports the engine's answer.
    throw Object.assign(new Error(), { details: `unrecognized function name: '${token}'` });
  };
  const mocks = { call: unknown, newResource: () => ({ id: "", state: {} }) };
  await pulumi.runtime.setMocks(mocks, "kubeadm-ha", "test", false, "organization");
  const error = await formerState().catch((thrown: unknown) => thrown);
  expect(pulumi.RunError.isInstance(error)).toBe(true);
  expect(String(error)).toMatch(/nothing was changed: .*unrecognized function name.*\n.*3\.259\.0/);
});

it("the hook checks all keys, CAs and the cluster's id before they are created, and no other resource", async () => {
  const { resources } = await plan(stackFile({ etcd: 3 }, agent));
  const checked = resources.filter(({ options }) =>
    options.beforeCreate.includes("kubeadm-ha-keep-identity-cluster"),
  );
  // These two have no value that anything uses.
  const replaceable = ["hosts-ready", "protection"];
  const permanent = resources.filter(
    ({ type, name, options }) =>
      /^(tls|random):/.test(type) &&
      !replaceable.includes(name) &&
      options.ignoreChanges.includes("*"),
  );
  expect(checked.map(({ urn }) => urn)).toEqual(permanent.map(({ urn }) => urn));
  expect(checked.length).toBeGreaterThan(10);
});

it("the hook checks each component that keeps a record for later runs, and no other resource", async () => {
  const { resources } = await plan(stackFile({}, agent));
  const checked = resources.filter(({ options }) =>
    options.beforeCreate.includes("kubeadm-ha-keep-record-cluster"),
  );
  const keepers = resources.filter(({ type }) => /:(Format|Settings|ClusterPki|Run)$/.test(type));
  expect(checked.map(({ urn }) => urn)).toEqual(keepers.map(({ urn }) => urn));
  expect(checked.map(({ name }) => name)).toEqual(expect.arrayContaining(["pki", "run-ended"]));
});

it("a host or a user's resource with the name of a step or of the settings is not taken for them", async () => {
  const cluster = "my:index:Platform$kubeadm-ha:index:HighlyAvailableCluster";
  const state = [
    [`${cluster}$kubeadm-ha:index:Settings::prod-settings`, '{"name":"recorded"}'],
    [`${cluster}$kubeadm-ha:index:Host::prod-settings`],
    [`${cluster}$kubeadm-ha:index:Host$command:remote:Command::prod-cp1-prepare`],
    [`${cluster}$kubeadm-ha:index:Host$command:remote:CopyToRemote::prod-cp1-upload`],
    [`${cluster}$kubeadm-ha:index:Host::prod-cp1-host-key`],
    ["kubernetes:core/v1:ConfigMap::prod-settings"],
    ["command:remote:Command::prod-init"],
  ].map(([urn, settings = "other"]) => [
    `urn:pulumi:test::infra::${urn}`,
    { outputs: { settings } },
  ]);
  const call = () => ({ outputs: Object.fromEntries(state) });
  const mocks = { call, newResource: () => ({ id: "", state: {} }) };
  await pulumi.runtime.setMocks(mocks, "infra", "test", false, "organization");
  const former = await formerState("prod");
  expect(former.settings).toEqual({ name: "recorded" });
  const names = ["cp1-prepare", "cp1-upload", "cp1-host-key", "init"];
  expect(names.filter((name) => former.has(name))).toEqual(["cp1-prepare", "cp1-upload"]);
});

it.each([
  "kubeadm-ha:index:ClusterPki$random:index/randomId:RandomId::prod-id",
  "kubeadm-ha:index:Host$command:remote:Command::cp1-teardown",
])("a state of format 1 is refused with the manual's section: %s", async (urn) => {
  const call = () => ({ outputs: { [`urn:pulumi:prod::kubeadm-ha::${urn}`]: {} } });
  const mocks = { call, newResource: () => ({ id: "", state: {} }) };
  await pulumi.runtime.setMocks(mocks, "kubeadm-ha", "prod", false, "organization");
  const error = await formerState().catch((thrown: unknown) => thrown);
  expect(pulumi.RunError.isInstance(error)).toBe(true);
  const [, heading] =
    /nothing was changed\n.*follow "(.*)" in .*updating/.exec(String(error)) ?? [];
  expect(readFileSync("docs/operate/updating.md", "utf8")).toContain(`\n## ${heading}\n`);
});
