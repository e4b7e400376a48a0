// Checks and converts the `extraArgs` of a component in the stack file's `kubernetes.cluster`.
import { isTree } from "../../common/tree";
import type { KubeadmApi } from "../../constants/versions";
import { commaAdvice, readText, wrongType } from "./scalars";

/** Takes note of a problem at a path of the stack file. */
export type Report = (path: string, message: string, code?: "unknown-key") => void;

interface Argument {
  readonly name: string;
  readonly value: string;
}

const example = "{ name: event-ttl, value: 2h }";

/**
 * Reads `extraArgs` as a map or as a list, whatever the version, and returns the form that its kubeadm reads: a map for v1beta3, a list
 * for v1beta4.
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
  // Spreading the item first keeps the user's order of the keys, because another text would restart the component.
  return argument === undefined ? [] : [{ ...item, ...argument }];
}

function readArgument(
  name: unknown,
  input: unknown,
  namePath: string,
  valuePath: string,
  report: Report,
): Argument[] {
  if (typeof name !== "string" || !/^[A-Za-z][\w.-]*$/.test(name)) {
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
