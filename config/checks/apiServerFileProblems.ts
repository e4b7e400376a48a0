// Checks the user's configuration files for the API server, such as an audit policy, against config/facts/apiServerFiles.ts. An API server
// that cannot parse one of its files does not start. No message here quotes a file's values, which may be secret.
// A "fault" is the text that says what is wrong with a file.
import { YAMLException } from "js-yaml";
import { minor as minorOf } from "semver";

import { nearestKey } from "../common/nearestKey";
import type { Problem } from "../common/problem";
import { asTree, isTree, listAt, type Tree } from "../common/tree";
import { loadYamlDocuments, publicReason } from "../common/yaml";
import {
  alphaGates,
  apiServerFiles,
  apiServerFilesKnownUpTo,
  type ApiServerFile,
  type FirstMinors,
} from "../facts/apiServerFiles";
import { specWithOverrides } from "../facts/ownSettings";
import { usersArgumentsOf } from "../presets/arguments";
import { withProfile } from "../presets/withProfile";
import type { Spec } from "../schema/spec";
import { controlPlaneFilesPath, type ControlPlaneFiles } from "../sources/controlPlaneFiles";
import { sealedValue } from "../sources/stackFile";
import { unknownTags, yaml12 } from "../sources/yamlSchemas";

/** The API server that gets a file. */
interface ApiServer {
  readonly version: string;
  /** The arguments by name. If an argument is repeated, its last value counts. */
  readonly args: ReadonlyMap<string, string>;
  /** The values of all arguments `feature-gates`, joined with commas. */
  readonly gates: string;
}

/** Lists the problems in the setting `kubernetes.files` and the secret `secretFiles` that would keep an API server from starting. */
export function apiServerFileProblems(spec: Spec, secretFiles: ControlPlaneFiles): Problem[] {
  // Each node is checked with the settings that it really gets: the shared ones, its own settings, and those of the `profile`.
  const problems = spec.controlPlanes.flatMap((node) =>
    problemsOnNode(withProfile(specWithOverrides(spec, node)), secretFiles),
  );
  // The nodes share most settings, so a problem is usually found once for each node. It is reported once.
  return [...new Map(problems.map((problem) => [JSON.stringify(problem), problem])).values()];
}

function problemsOnNode(spec: Spec, secretFiles: ControlPlaneFiles): Problem[] {
  const { version, files, allowUnknownKeys = [] } = spec.kubernetes;
  const argumentList = usersArgumentsOf(spec, "apiServer");
  const gates = argumentList
    .flatMap(([name, value]) => (name === "feature-gates" ? [value] : []))
    .join();
  const server: ApiServer = { version, args: new Map(argumentList), gates };
  const problems: Problem[] = [];
  for (const [argument, format] of Object.entries(apiServerFiles)) {
    const file = server.args.get(argument);
    const lacksSecondArgument = format.readWith !== undefined && !server.args.get(format.readWith);
    if (!file || lacksSecondArgument) continue;
    const conflictingArguments = [...server.args.keys()].filter((name) =>
      format.excludes?.test(name),
    );
    if (conflictingArguments.length > 0 && hasKnownFormats(version)) {
      problems.push({
        path: "kubernetes.cluster.apiServer",
        message: `the API server does not start with ${conflictingArguments.join(", ")} beside ${argument}; move those settings into the file`,
      });
    }
    const providedFiles = { ...files, ...secretFiles };
    const name = Object.keys(providedFiles).find(
      (key) => file === `${controlPlaneFilesPath}/${key}`,
    );
    // The argument may name a file that the stack does not provide, and whose text is therefore unknown.
    if (name === undefined) continue;
    const text = providedFiles[name];
    if (text === undefined || text === sealedValue) continue;
    // The user can switch the check of a file off.
    if (allowUnknownKeys.includes(`kubernetes.files.${name}`)) continue;
    const isSecret = Object.hasOwn(secretFiles, name);
    for (const fault of faultsIn(text, format, server, isSecret)) {
      problems.push({
        path: `${isSecret ? "secretFiles" : "kubernetes.files"}.${name}`,
        message: `the API server would not start with this ${argument}: ${fault}`,
      });
    }
  }
  return problems;
}

/** Whether facts/apiServerFiles.ts covers this version. A later version may accept more, so only the syntax and `kind` are checked then. */
function hasKnownFormats(version: string): boolean {
  return minorOf(version) <= apiServerFilesKnownUpTo;
}

// Like Go's YAML library, this schema ignores unknown tags.
const schema = yaml12.extend({ explicit: [...unknownTags] });

/** Lists why the API server would refuse a file's text. A fault in the syntax or in the `kind` ends the check. */
function faultsIn(
  text: string,
  format: ApiServerFile,
  server: ApiServer,
  isSecret: boolean,
): string[] {
  const isStrict = minorOf(server.version) >= (format.strictFrom ?? Infinity);
  let content: Tree;
  try {
    // js-yaml accepts a repeated key only with `json: true`.
    content = asTree(loadYamlDocuments(firstDocument(text), { schema, json: !isStrict })[0]);
  } catch (error) {
    if (!(error instanceof YAMLException)) throw error;
    // js-yaml's types promise a `mark`, but not every error has one.
    const line = (error.mark as typeof error.mark | undefined)?.line;
    const place = line === undefined ? "" : ` in or before its line ${line + 1}`;
    return [`it is not valid YAML${place}: ${publicReason(error)}`];
  }
  if (format.kind === undefined) return [];
  // Kubernetes finds these two fields in any mix of uppercase and lowercase.
  const [kind, apiVersion] = ["kind", "apiversion"].map(
    (name) => Object.entries(content).find(([key]) => key.toLowerCase() === name)?.[1],
  );
  if (format.hasOtherForm?.({ ...content, kind, apiVersion })) return [];
  if (kind !== format.kind) return [`it needs \`kind: ${format.kind}\``];
  if (!hasKnownFormats(server.version)) return [];

  const faults: string[] = [];
  const usableApiVersions = namesInVersion(format.apiVersions, server);
  const checksApiVersion = minorOf(server.version) >= (format.versionedFrom ?? 0);
  if (checksApiVersion && !usableApiVersions.some((name) => name === apiVersion)) {
    faults.push(
      `Kubernetes ${server.version} does not know its apiVersion; write \`apiVersion: ${usableApiVersions[0] ?? ""}\``,
    );
  }
  for (const field of fieldsIn(content, format, "")) {
    const nameFault = isStrict ? unknownFieldFault(field, format, server, isSecret) : undefined;
    const fault = nameFault ?? valueFault(field, format, server);
    if (fault !== undefined) faults.push(fault);
  }
  const requiredList = format.list;
  if (requiredList !== undefined && listAt(content, requiredList).length === 0) {
    faults.push(`it needs a list \`${requiredList}\` with at least one entry`);
  }
  return faults;
}

/** Cuts a text after its first YAML document. Kubernetes reads no further, so later documents may be anything. */
function firstDocument(text: string): string {
  // `start` is what may precede the first document: blank lines, comments, `%` directives and one `---`. The next `---` or `...` ends it.
  const [start = ""] = /^(?:[ \t]*(?:#.*)?\r?\n|%.*\r?\n)*(?:---(?=\s))?/.exec(text) ?? [];
  return start + (text.slice(start.length).split(/^(?:---|\.\.\.)(?=\s|$)/m)[0] ?? "");
}

/** Picks the names that exist in the server's version. `names` maps each name to the first minor version that has it. */
function namesInVersion(names: FirstMinors = {}, { version }: ApiServer): string[] {
  return Object.keys(names).filter((name) => (names[name] ?? 0) <= minorOf(version));
}

interface Field {
  /** The path of the object that has the field, such as `jwt[0].issuer`; empty at the top. */
  readonly parent: string;
  readonly name: string;
  readonly value: unknown;
}

/**
 * Lists the fields at all levels. It only descends into known fields, so a parent's path has no text of the user's, and is safe to print.
 * It does not descend into the field `format.opaque` either, below which any names are allowed.
 */
function fieldsIn(value: unknown, format: ApiServerFile, parent: string): Field[] {
  if (Array.isArray(value)) {
    return value.flatMap((item, i) => fieldsIn(item, format, `${parent}[${i}]`));
  }
  if (!isTree(value)) return [];
  return Object.entries(value).flatMap(([name, inner]) => {
    const field = { parent, name, value: inner };
    const descends = Object.hasOwn(format.fields ?? {}, name) && name !== format.opaque;
    return [field, ...(descends ? fieldsIn(inner, format, fieldPathOf(field)) : [])];
  });
}

function fieldPathOf({ parent, name }: Field): string {
  return parent === "" ? name : `${parent}.${name}`;
}

/** Says why a strict API server would refuse a field: the field is too new for its version, or no version has it. */
function unknownFieldFault(
  field: Field,
  { fields = {} }: ApiServerFile,
  server: ApiServer,
  isSecret: boolean,
): string | undefined {
  const { parent, name } = field;
  const known = [...namesInVersion(fields, server), "apiVersion", "kind"];
  if (known.includes(name)) return undefined;
  if (Object.hasOwn(fields, name)) {
    const firstMinor = fields[name] ?? 0;
    if (passesAsAlpha(field, firstMinor, server)) return undefined;
    return `Kubernetes has ${fieldPathOf(field)} only from 1.${firstMinor} on, and not in ${server.version}; remove that field`;
  }
  // A name is only printed if it cannot be a secret. After a typo in a secret file, a part of a secret may have become a key.
  const shownName = isSecret || !/^[A-Za-z]{1,50}$/.test(name) ? "" : ` ${name}`;
  const nearest = nearestKey(name, known);
  const advice = nearest ? `did you mean ${nearest}?` : "check its name and its indentation";
  return `it has an unknown field${shownName} ${parent === "" ? "at the top" : `in ${parent}`}; ${advice}`;
}

/**
 * Whether the API server accepts a field although it is too new. One minor version before its `firstMinor`, a field may be in alpha. It is
 * then accepted if its value is null, or if its feature gate is on.
 */
function passesAsAlpha({ name, value }: Field, firstMinor: number, server: ApiServer): boolean {
  const gate = alphaGates[name];
  if (gate === undefined || minorOf(server.version) !== firstMinor - 1) return false;
  // The pattern matches `Gate=true`, `Gate=t`, `Gate=1` and `AllAlpha=true`.
  return value === null || new RegExp(`(${gate}|AllAlpha) *= *(1|t)`, "i").test(server.gates);
}

/** Says why a field's value would be refused: it is a URL without HTTPS, or an argument of the API server sets the same thing. */
function valueFault(field: Field, format: ApiServerFile, { args }: ApiServer): string | undefined {
  const { value } = field;
  const path = fieldPathOf(field);
  const needsHttps = format.httpsUrls?.includes(path.replace(/\[\d+\]/g, "")) === true;
  const isHttpsOrEmpty = (url: string): boolean => /^(https:|$)/i.test(url);
  if (needsHttps && typeof value === "string" && !isHttpsOrEmpty(value)) {
    return `${path} must begin with https://`;
  }
  const conflictingArgument = new Map(Object.entries(format.excludesWith ?? {})).get(path);
  if (conflictingArgument === undefined || value === null || !args.has(conflictingArgument))
    return undefined;
  return `it has ${path}, and the argument ${conflictingArgument} is set too; remove the argument`;
}
