// Checks the names of command-line arguments and feature gates against names.json, a generated table of what each version knows.
// A name's value there has its first and last minor version: "30 32" means 1.30 to 1.32, and "" means all supported versions.
import { minor as minorOf } from "semver";

import { nearestKey } from "../../common/nearestKey";
import type { Problem } from "../../common/problem";
import { supportedMinors } from "../../constants/versions";
import names from "./names.json";

/** A list in names.json: the arguments of one program, such as "apiServer", or the "featureGates" that Kubernetes' components share. */
export type NameList = Exclude<keyof typeof names, "$comment">;

/** The first and the last minor version of Kubernetes that have an argument, a feature gate or a configuration key. 34 means 1.34. */
export type Minors = readonly [first: number, last: number];

/** Parses the version numbers of a row in names.json or keys.json, such as ["30", "32"]. A missing number means that there is no limit. */
export function minorsOf(words: readonly string[]): Minors {
  const [first = 0, last = Infinity] = words.filter(Boolean).map(Number);
  return [first, last];
}

/**
 * Returns `undefined` if `version` lies within these minor versions. Otherwise it returns the end of a message that callers begin with
 * "Kubernetes has this", such as "only from 1.33 on, and not in 1.32.4; remove it".
 * An unsupported version counts as the nearest supported version.
 */
export function versionProblem([first, last]: Minors, version: string): string | undefined {
  const { lowest, highest } = supportedMinors;
  const minor = Math.min(Math.max(minorOf(version), lowest), highest);
  if (first <= minor && minor <= last) return undefined;
  const when = minor < first ? `from 1.${first} on` : `up to 1.${last}`;
  return `only ${when}, and not in ${version}; remove it`;
}

/**
 * Says why a program would not start with an argument or a feature gate; `undefined` if the program knows the name in `version`.
 *
 * @param path the name's path in the stack file. The name is not checked if `allowed`, the user's `allowUnknownKeys`, has that path.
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
  // Kubernetes' components read an underscore in an argument's name as a dash. That does not apply to etcd, or to feature gates.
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
