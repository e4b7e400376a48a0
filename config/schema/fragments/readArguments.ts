// Checks and converts the `extraArgs` of a component in the stack file's `kubernetes.cluster`.
import { isTree } from "../../common/tree";
import type { KubeadmApi } from "../../constants/versions";
import { commaAdvice, readText, wrongType } from "./scalars";

/** Records a problem at a path of the stack file. `code` lets callers recognize an unknown key without reading the message. */
export type Report = (path: string, message: string, code?: "unknown-key") => void;

interface Argument {
  readonly name: string;
  readonly value: string;
}

const example = "{ name: event-ttl, value: 2h }";

/**
 * Converts `extraArgs` to the form that the cluster's kubeadm reads: a map for kubeadm's API v1beta3, and a list for v1beta4. The user may
 * write either form with any version.
 *
 * @param path the place of `extraArgs` in the stack file, for messages.
 * @returns `undefined` if the input is neither a list nor a map (a "tree").
 */
export function readArguments(
  input: unknown,
  path: string,
  api: KubeadmApi,
  report: Report,
): unknown {
  if (!Array.isArray(input) && !isTree(input)) {
    report(path, wrongType(`a list such as [${example}]`, input).problem);
    return undefined;
  }
  const list = Array.isArray(input)
    ? input.flatMap((item, i) => readItem(item, `${path}[${i}]`, report))
    : Object.entries(input).flatMap(([name, value]) =>
        readArgument(name, value, `${path}.${name}`, `${path}.${name}`, report),
      );
  if (api === "v1beta4") return list;
  const map = new Map<string, string>();
  for (const { name, value } of list) {
    if (map.has(name)) report(path, `has ${name} twice, which needs Kubernetes 1.31 or later`);
    map.set(name, value);
  }
  return Object.fromEntries(map);
}

/** Reads an item of the list form. The result has one argument, or none if a problem was reported. */
function readItem(item: unknown, path: string, report: Report): Argument[] {
  if (!isTree(item)) {
    // If the item is a text such as `--event-ttl=2h`, the message shows the same argument in the right form.
    const [, name, value = "true"] =
      typeof item === "string" ? (/^-*([\w.-]+)(?:=(.*))?$/.exec(item) ?? []) : [];
    const form = name ? `{ name: ${name}, value: ${JSON.stringify(value)} }` : example;
    report(path, `must have a name and a value: write ${form}`);
    return [];
  }
  const { name, value, ...others } = item;
  for (const [key, otherValue] of Object.entries(others)) {
    // YAML reads `{ name: a, value: b,c }` as if it had a third key `c`, whose value is null.
    const message =
      otherValue === null
        ? "YAML ends a value at a comma, and reads the rest as this key; put the value in quotes"
        : `unknown key; an argument is written as ${example}`;
    report(`${path}.${key}`, message);
  }
  if (name === undefined || value === undefined) {
    const missing = name === undefined ? "name" : "value";
    // If there are other keys, the missing key is probably misspelled, and has been reported above.
    if (Object.keys(others).length === 0) report(`${path}.${missing}`, "is missing");
    return [];
  }
  if (value === null) {
    report(`${path}.value`, 'has no value; for an empty one, write ""');
    return [];
  }
  const [argument] = readArgument(name, value, `${path}.name`, `${path}.value`, report);
  // The item is spread first, to keep the user's order of `name` and `value`. Another order would change the text of kubeadm's
  // configuration, and that change would restart the component.
  return argument === undefined ? [] : [{ ...item, ...argument }];
}

/** Checks an argument's name, and converts its value (`input`) to text. The result has one argument, or none if a problem was reported. */
function readArgument(
  name: unknown,
  input: unknown,
  namePath: string,
  valuePath: string,
  report: Report,
): Argument[] {
  if (typeof name !== "string" || !/^[A-Za-z][\w.-]*$/.test(name)) {
    // A wrong name without a value is probably the rest of the previous value, which YAML has cut at a comma.
    const advice = input === null ? `; ${commaAdvice}` : "";
    report(namePath, `must be the name of an argument, without dashes in front${advice}`);
    return [];
  }
  // YAML reads the version 1.30 as the number 1.3.
  const mayHaveLostDigits = name.endsWith("version") && typeof input === "number";
  const reading = mayHaveLostDigits ? { problem: "put the value in quotes" } : readText(input);
  if ("value" in reading) return [{ name, value: reading.value as string }];
  report(valuePath, reading.problem);
  return [];
}
