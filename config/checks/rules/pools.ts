// Validation rules for the names of `pools`.
import { nearestKey } from "../../common/nearestKey";
import type { Problem } from "../../common/problem";
import { poolNameOf } from "../../facts/pools";
import type { Settings } from "./rule";

/** Checks that the pools' names are unique, because workers find their pool by its name. */
export function duplicatePoolProblems({ pools = [] }: Settings<"pools">): Problem[] {
  return pools.flatMap(({ name }, index) => {
    const first = pools.findIndex((other) => other.name === name);
    const message = `${name} is also the name of pools[${first}]; choose another one`;
    return first === index ? [] : [{ path: `pools[${index}].name`, message }];
  });
}

/** Checks that each worker's pool exists. A missing pool is reported once, however many workers name it. */
export function missingPoolProblems({ pools = [], hosts }: Settings<"pools" | "hosts">): Problem[] {
  const known = pools.map(({ name }) => name);
  const missing = new Map<string, string[]>();
  for (const { path, host } of hosts) {
    const pool = poolNameOf(host);
    if (pool !== undefined && !known.includes(pool)) missing.getOrInsert(pool, []).push(path);
  }
  return [...missing].map(([name, [first = "", ...others]]) => {
    const nearest = nearestKey(name, known);
    const also = others.length === 0 ? "" : `, which ${others.length + 1} workers name`;
    const fix = nearest === undefined ? "add it to `pools`" : `did you mean ${nearest}?`;
    return { path: `${first}.pool`, message: `there is no pool ${name}${also}; ${fix}` };
  });
}
