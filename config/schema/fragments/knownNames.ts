// Checks the names of command-line arguments and feature gates against names.json, a generated table of what each version knows.
import { minor as minorOf } from "semver";

import { nearestKey } from "../../common/nearestKey";
import type { Problem } from "../../common/problem";
import { supportedMinors } from "../../constants/versions";
import names from "./names.json";

/** A program with arguments, or the feature gates that Kubernetes' components share. */
export type NameList = Exclude<keyof typeof names, "$comment">;

/** The first and the last minor version of Kubernetes that have a key or a name. */
export type Minors = readonly [first: number, last: number];

/** Parses the first and the last minor version in a row of the generated tables. A missing number means that there is no such limit. */
export function minorsOf(words: readonly string[]): Minors {
  const [first = 0, last = Infinity] = words.filter(Boolean).map(Number);
  return [first, last];
}

/**
 * Says which versions have a key or a name, as the end of a sentence that begins with "Kubernetes has this"; `undefined` if this version
 * has it. An unsupported version counts as the nearest supported version.
 */
export function versionProblem([first, last]: Minors, version: string): string | undefined {
  const { lowest, highest } = supportedMinors;
  const minor = Math.min(Math.max(minorOf(version), lowest), highest);
  if (first <= minor && minor <= last) return undefined;
  const when = minor < first ? `from 1.${first} on` : `up to 1.${last}`;
  return `only ${when}, and not in ${version}; remove it`;
}

/**
 * Why a program would not start with an argument or a feature gate; `undefined` if it knows the name.
 *
 * @param path the name's path in the stack file. If `kubernetes.allowUnknownKeys` lists that path, the name is not checked.
 */
export function nameProblem(
  list: NameList,
  name: string,
  path: string,
  { version, allowed }: { readonly version: string; readonly allowed: readonly string[] },
): Problem | undefined {
  if (allowed.includes(path)) return undefined;
  const known: Readonly<Record<string, string>> = names[list];
  const versionProblemOf = (candidate: string): string | undefined =>
    versionProblem(minorsOf(known[candidate]?.split(" ") ?? []), version);
  // Kubernetes' components read an underscore in an argument's name as a dash.
  const normalized = list === "etcd" || list === "featureGates" ? name : name.replaceAll("_", "-");
  if (Object.hasOwn(known, normalized)) {
    const problem = versionProblemOf(normalized);
    return problem === undefined ? undefined : { path, message: `Kubernetes has this ${problem}` };
  }
  const nearest = nearestKey(
    name,
    Object.keys(known).filter((candidate) => versionProblemOf(candidate) === undefined),
  );
  const advice = nearest
    ? `did you mean ${nearest}?`
    : `if your version has it, add its path to kubernetes.allowUnknownKeys`;
  const message = `unknown ${list === "featureGates" ? "feature gate" : "argument"}; ${advice}`;
  return { path, message, code: "unknown-name" };
}
