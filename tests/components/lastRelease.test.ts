import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";

import * as pulumi from "@pulumi/pulumi";

import { resolveSettings } from "../../config/settings/stackSettings";
import { stackFileOf } from "../../config/sources/stackFile";
import { shortName } from "../../lab/resourceNames";
import {
  eighthReleaseFolder,
  eleventhReleaseFolder,
  firstFormatFolder,
  lastReleaseFolder,
  ninthReleaseFolder,
  secondFormatFolder,
  settingsOf,
  seventhFormatFolder,
  tenthReleaseFolder,
  type KeptState,
} from "../support/lastRelease";
import { plan, valueOf, type Plan } from "../support/product";
import type { Registration } from "../support/registrations";
import { committedStackFiles } from "../support/stackFiles";
import ninthDual from "./lastRelease/0a5f26a9/dual.json";
import ninthExternal from "./lastRelease/0a5f26a9/external.json";
import ninthStacked from "./lastRelease/0a5f26a9/stacked.json";
import seventhExternal from "./lastRelease/30f07f47/external.json";
import seventhStacked from "./lastRelease/30f07f47/stacked.json";
import eleventhDual from "./lastRelease/79d6bece/dual.json";
import eleventhExternal from "./lastRelease/79d6bece/external.json";
import eleventhStacked from "./lastRelease/79d6bece/stacked.json";
import tenthDual from "./lastRelease/a8a26fef/dual.json";
import tenthExternal from "./lastRelease/a8a26fef/external.json";
import tenthStacked from "./lastRelease/a8a26fef/stacked.json";
import formerExternal from "./lastRelease/bec3011/external.json";
import formerStacked from "./lastRelease/bec3011/stacked.json";
import eighthExternal from "./lastRelease/bfdd16c6/external.json";
import eighthStacked from "./lastRelease/bfdd16c6/stacked.json";
import dual from "./lastRelease/dual.json";
import external from "./lastRelease/external.json";
import stacked from "./lastRelease/stacked.json";

const folder = mkdtempSync(join(tmpdir(), "kubeadm-ha-release-"));
afterAll(() => rmSync(folder, { recursive: true }));
process.env["SSH_AUTH_SOCK"] ??= "/nowhere";

/** What the kept states have in place of a key or a certificate. */
const leftOut = "[left out]";

const stackFiles = [
  lastReleaseFolder,
  eleventhReleaseFolder,
  tenthReleaseFolder,
  ninthReleaseFolder,
  eighthReleaseFolder,
  seventhFormatFolder,
  secondFormatFolder,
  firstFormatFolder,
].flatMap(committedStackFiles);

it.each(stackFiles.map((file) => relative(lastReleaseFolder, file)))(
  "an earlier release's %s is accepted",
  (fileName) => {
    const settings = settingsOf(fileName, folder);
    const texts = Object.entries(settings).map(([key, one]) => [key, JSON.stringify(one)] as const);
    const names = { fileName, defaultName: "test", encryptedKeys: [] };
    const { spec } = resolveSettings(stackFileOf(names, Object.fromEntries(texts)));
    expect(spec.controlPlanes).toMatchObject(settings.controlPlanes);
  },
);

/** A value with a matcher of its type in place of each single value for which `isFree` holds. */
function loosened(value: unknown, isFree: (single: unknown) => boolean): unknown {
  if (Array.isArray(value)) return value.map((one) => loosened(one, isFree));
  if (typeof value !== "object" || value === null) {
    return isFree(value) ? expect.any((Object(value) as object).constructor) : value;
  }
  return Object.fromEntries(Object.entries(value).map(([k, one]) => [k, loosened(one, isFree)]));
}

/** These certificates were valid for three years, and now last as long as their CA. They keep their keys. */
function isExternalEtcdCertificate({ type, name }: Registration): boolean {
  return (
    type.endsWith(":LocallySignedCert") &&
    /^etcd-(etcd\d-(server|peer)|api-server-client|client)$/.test(name)
  );
}

describe.each<[string, string, string, KeptState]>([
  ["the last release", "stacked", "", stacked],
  ["the last release", "external", "", external],
  ["the last release, dual stack, pools", "stacked", "", dual as KeptState],
  ["79d6bece", "stacked", "79d6bece", eleventhStacked],
  ["79d6bece", "external", "79d6bece", eleventhExternal],
  ["79d6bece, dual stack, pools", "stacked", "79d6bece", eleventhDual as KeptState],
  ["a8a26fef", "stacked", "a8a26fef", tenthStacked],
  ["a8a26fef", "external", "a8a26fef", tenthExternal],
  ["a8a26fef, dual stack, pools", "stacked", "a8a26fef", tenthDual as KeptState],
  ["0a5f26a9", "stacked", "0a5f26a9", ninthStacked],
  ["0a5f26a9", "external", "0a5f26a9", ninthExternal],
  ["0a5f26a9, dual stack, pools", "stacked", "0a5f26a9", ninthDual as KeptState],
  ["bfdd16c6", "stacked", "bfdd16c6", eighthStacked],
  ["bfdd16c6", "external", "bfdd16c6", eighthExternal],
  ["30f07f47", "stacked", "30f07f47", seventhStacked],
  ["30f07f47", "external", "30f07f47", seventhExternal],
  ["bec3011", "stacked", "bec3011", formerStacked],
  ["bec3011", "external", "bec3011", formerExternal],
])("with a state of %s and %s etcd", (_release, _etcd, below, state) => {
  let product: Plan;
  /** Each resource of the state that today's program registers, too. */
  let pairs: readonly { was: KeptState["resources"][number]; is: Registration }[];
  const isLeftOut = (single: unknown): boolean => single === leftOut;

  beforeAll(async () => {
    const inState = state.resources.map(({ urn }) => shortName(urn.split("::").at(-1) ?? ""));
    const settings = settingsOf(join(below, state.stackFile), folder);
    product = await plan({ ...settings, ...state.added }, { inState, state: state.records ?? {} });
    pairs = state.resources.flatMap((was) => {
      const is = product.resources.find(({ urn }) => urn === was.urn);
      return is === undefined ? [] : [{ was, is }];
    });
  });

  it("no resource is deleted but those of the shared join credential", () => {
    const kept = new Set(pairs.map(({ is }) => is.urn));
    const deleted = state.resources.map(({ urn }) => urn).filter((urn) => !kept.has(urn));
    expect(deleted.map((urn) => urn.split("$").at(-1)).sort()).toEqual([
      "tls:index/certRequest:CertRequest::cluster-joiner",
      "tls:index/locallySignedCert:LocallySignedCert::cluster-joiner",
      "tls:index/privateKey:PrivateKey::cluster-joiner",
    ]);
  });

  it("no key or id is replaced, and no certificate but those of an external etcd", () => {
    // Any other input replaces them, unless Pulumi ignores it.
    const held = pairs.filter(({ is }) => /^(tls|random):/.test(is.type));
    expect(held.map(({ is }) => is.name)).toEqual(
      expect.arrayContaining(["ca", "etcd-ca", "front-proxy-ca", "service-account", "id"]),
    );
    for (const { was, is } of held.filter(({ is }) => !is.options.ignoreChanges.includes("*"))) {
      const inputs = isExternalEtcdCertificate(is)
        ? { ...was.inputs, validityPeriodHours: 87_600, earlyRenewalHours: undefined }
        : was.inputs;
      expect([is.urn, is.inputs]).toEqual([was.urn, loosened(inputs, isLeftOut)]);
    }
  });

  it("the cluster is not initialized again", () => {
    const inits = pairs.filter(({ is }) => /(^|-)init$/.test(is.name));
    expect(inits.map(({ is }) => is.name)).toContain("init");
    for (const { is } of inits)
      expect([is.name, is.options.ignoreChanges]).toEqual([is.name, ["*"]]);
  });

  it("no teardown runs, and no claim is released", () => {
    const withDelete = pairs.filter(({ was }) => "delete" in was.inputs);
    expect(withDelete.map(({ is }) => is.name)).toEqual(
      expect.arrayContaining(["cp1-teardown", "cp1-claim", "w1-teardown", "w1-claim"]),
    );
    for (const { was, is } of withDelete) {
      // Pulumi runs `delete` when it replaces a Command, and only these inputs make it do that.
      const replacing = is.options.replaceOnChanges.filter((input) => input !== "triggers[*]");
      const { create, update, triggers } = is.inputs;
      expect([is.name, replacing, triggers, update]).toEqual([is.name, [], undefined, undefined]);
      // An update runs `create`, which a teardown must not have.
      expect([is.name, create !== undefined]).toEqual([is.name, "create" in was.inputs]);
    }
  });

  it("every output is there, with its shape", async () => {
    const { health, ...others } = state.outputs;
    // An external etcd without `etcd.version` has gone to a newer patch release.
    const isFree = (single: unknown): boolean => isLeftOut(single) || single === "3.7.3";
    expect(await valueOf(pulumi.output(product.outputs))).toMatchObject({
      ...(loosened(others, isFree) as object),
      health: loosened(health, () => true),
    });
  });
});
