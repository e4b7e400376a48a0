import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import * as pulumi from "@pulumi/pulumi";
import { dump } from "js-yaml";
import { z } from "zod";

import { validateFile } from "../../../cli/commands/validate/validateFile";
import type { Project } from "../../../cli/shared/project/project";
import { Failure } from "../../../config/common/failure";
import { specSchema } from "../../../config/schema/spec";
import { secretKeys } from "../../../config/sources/stackFile";
import { loadConfig } from "../../support/loadConfig";
import { projectName, setConfig, stackName } from "../../support/pulumiConfig";
import { agent, stackFile } from "../../support/stackFile";

const folder = mkdtempSync(path.join(tmpdir(), "empty-"));
beforeAll(async () => {
  await pulumi.runtime.setMocks(
    { newResource: jest.fn(), call: jest.fn() },
    projectName,
    stackName,
  );
});
afterEach(() => jest.restoreAllMocks());
afterAll(() => rmSync(folder, { recursive: true }));

const kindsOf = (schema: any): any[] =>
  (schema.oneOf ?? schema.anyOf)?.flatMap(kindsOf) ?? [schema];

/** A value with no more than a JSON Schema requires. */
function sampleOf(schema: any): any {
  const [kind] = kindsOf(schema);
  const required = (kind.required ?? []).map((key: string) => [
    key,
    sampleOf(kind.properties[key]),
  ]);
  if (kind.type === "object") return Object.fromEntries(required);
  return kind.const ?? schema.examples?.[0] ?? kind.examples?.[0] ?? kind.enum?.[0];
}

interface Emptied {
  readonly place: string;
  readonly isSection: boolean;
  readonly value: any;
}

/** A value once for each place in it that the schema has, with that place empty. */
function emptied(schema: any, valid: any, empty: unknown, place: string): Emptied[] {
  const kinds = kindsOf(schema);
  const inner = kinds.flatMap((kind): Emptied[] => {
    if (kind.type === "array") {
      const [first, ...others] = valid ?? [];
      const entries = emptied(kind.items, first, empty, `${place}[0]`);
      return entries.map((one) => ({ ...one, value: [one.value, ...others] }));
    }
    if (kind.type !== "object") return [];
    const own = { ...sampleOf(kind), ...(kinds.length === 1 && valid) };
    return Object.entries(kind.properties ?? { any: kind.additionalProperties }).flatMap(
      ([key, below]) =>
        emptied(below, own[key], empty, place === "" ? key : `${place}.${key}`).map((one) => ({
          ...one,
          value: { ...own, [key]: one.value },
        })),
    );
  });
  const isSection = kinds.some(({ type }) => ["object", "array", undefined].includes(type));
  return [{ place, isSection, value: empty }, ...inner];
}

const schema = z.toJSONSchema(specSchema, { io: "input", unrepresentable: "any" });
const filesWith = (empty: unknown): Emptied[] =>
  emptied(schema, stackFile({ workers: 1 }, agent), empty, "").slice(1);

/** The message with which a program refuses a file; empty if it accepts the file. */
function refusalOf(check: () => unknown, kind: new (message: string) => Error): string {
  try {
    check();
    return "";
  } catch (error) {
    return error instanceof kind ? error.message : `crash: ${(error as Error).stack}`;
  }
}

function validate(config: object): string {
  const fileName = path.join(folder, "Pulumi.prod.yaml");
  writeFileSync(fileName, dump({ config }, { styles: { "!!null": "empty" }, skipInvalid: true }));
  const project = { name: projectName, config: {}, programDirectory: folder, readsStackFile: true };
  const target = { project: project as Project, stack: "prod", fileName, defaultName: "prod" };
  return refusalOf(() => validateFile(target, { localFiles: true }), Failure).replace(
    /^ {2}line \d+: /gm,
    "  ",
  );
}

/** Pulumi passes an empty key directly below `config:` as an empty text. */
function up(config: object): string {
  setConfig(Object.fromEntries(Object.entries(config).map(([key, value]) => [key, value ?? ""])));
  jest.spyOn(pulumi.log, "warn").mockResolvedValue();
  return refusalOf(loadConfig, pulumi.RunError);
}

it("tries settings at every depth, and those of each kind of a section", () => {
  expect(filesWith(null).map(({ place }) => place)).toEqual(
    expect.arrayContaining([
      "profile",
      "workers[0].taints[0].effect",
      "workers[0].labels.any",
      "network.cni.encryption",
      "etcd.endpoints[0]",
    ]),
  );
});

describe.each([
  ["kubeadm-ha validate", validate],
  ["pulumi up", up],
])("%s", (_, check) => {
  it("names a single value that was left empty, and never crashes", () => {
    const wrong = filesWith(null).flatMap(({ place, isSection, value }) => {
      const said = check(value);
      const isNamed = isSection || said.includes(`\n  ${place}: `);
      return isNamed && !/^crash|Invalid |undefined/.test(said) ? [] : `${place}: ${said}`;
    });
    expect(wrong).toEqual([]);
  }, 60_000);

  it.each(secretKeys)("refuses the secret %s without a value", (key) => {
    expect(check({ ...stackFile({}, agent), [key]: null })).toContain(`\n  ${key}: `);
  });

  it("says what an empty profile must be", () => {
    expect(check({ ...stackFile({}, agent), profile: null })).toMatch(
      /a problem; nothing was changed:\n {2}profile: must be default or hardened$/,
    );
  });
});

it("`pulumi up` never crashes for an empty text", () => {
  const said = filesWith("").map(({ place, value }) => `${up(value)} (${place})`);
  expect(said.filter((text) => /^crash|Invalid |undefined/.test(text))).toEqual([]);
}, 60_000);
