// Finds invisible characters, such as a no-break space from a web page, in the keys and values of a stack file.
import type { Objection } from "../common/failure";
import type { Problem } from "../common/problem";
import { invisibleIn, madeVisible, retype, withoutInvisible } from "../sources/invisibleCharacters";

/**
 * Replaces each problem of a setting that has an invisible character with a problem that names the character. The original message would
 * puzzle the user, to whom the setting looks right.
 */
export function withInvisibleNamed(problems: readonly Problem[], values: unknown): Problem[] {
  const causes = invisibleCharactersIn(values, "").map(({ path, problem }) => ({
    path,
    message: `${problem}; ${retype}`,
  }));
  const isAt = (path: string, cause: Problem): boolean =>
    path === cause.path || path.startsWith(`${cause.path}.`);
  const named = problems.map(
    (problem) => causes.find((cause) => isAt(problem.path, cause)) ?? problem,
  );
  // Several problems can have the same cause, which is reported once.
  return [...new Set(named)];
}

/** Warns of invisible characters that pass validation, for example in a component's argument, which can be any text. */
export function invisibleWarnings(values: unknown): Objection[] {
  return invisibleCharactersIn(values, "").map(({ path, problem }) => ({
    problem: `${madeVisible(path)}: ${problem}.`,
    fix: retype,
  }));
}

function invisibleCharactersIn(value: unknown, path: string): { path: string; problem: string }[] {
  if (typeof value === "string") {
    // Only a value that is otherwise one line of printable ASCII is reported. Whole files, and texts in other alphabets, have such
    // characters for good reasons.
    const character = invisibleIn(value);
    if (character === undefined || !/^[ -~]*$/.test(withoutInvisible(value))) return [];
    return [{ path, problem: `its value has ${character}` }];
  }
  if (Array.isArray(value))
    return value.flatMap((item, i) => invisibleCharactersIn(item, `${path}[${i}]`));
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([key, inner]) => {
    const here = path === "" ? key : `${path}.${key}`;
    const character = invisibleIn(key);
    if (character === undefined) return invisibleCharactersIn(inner, here);
    return [{ path: here, problem: `this key has ${character}` }];
  });
}
