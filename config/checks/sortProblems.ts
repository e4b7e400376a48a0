import type { Problem } from "../common/problem";
import { specSchema } from "../schema/spec";
import { childSchemasOf, schemaKeysOf, schemaVariantsOf } from "./schemaTree";

/**
 * Sorts problems by the order of the settings in the schema, which is also the order of the documentation. (Pulumi passes the keys of a
 * stack file sorted by name.) Unknown keys come after the known keys of the same object.
 */
export function sortProblems(problems: readonly Problem[]): Problem[] {
  return problems
    .map((problem) => ({ problem, position: positionOf(problem.path) }))
    .sort((a, b) => compare(a.position, b.position))
    .map(({ problem }) => problem);
}

/** For each part of a path, its position among the keys of its object. */
function positionOf(path: string): readonly number[] {
  let schemas = schemaVariantsOf(specSchema);
  return partsOf(path).map((part) => {
    const keys = [...new Set(schemas.flatMap((schema) => Object.keys(schemaKeysOf(schema) ?? {})))];
    schemas = schemas.flatMap((schema) => childSchemasOf(schema, part));
    if (typeof part === "number") return part;
    const position = keys.indexOf(part);
    return position === -1 ? keys.length : position;
  });
}

/** `workers[1].name` has the parts `workers`, 1 and `name`. */
function partsOf(path: string): readonly (string | number)[] {
  return [...path.matchAll(/\[(\d+)\]|[^.[\]]+/g)].map(([text, index]) =>
    index === undefined ? text : Number(index),
  );
}

function compare(a: readonly number[], b: readonly number[]): number {
  for (const [i, left] of a.entries()) {
    const right = b[i];
    // A problem of a whole list comes before the problems of its entries.
    if (right === undefined) return 1;
    if (left !== right) return left - right;
  }
  return a.length - b.length;
}
