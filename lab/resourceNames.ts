/** What the logical names of all resources of the stand-alone program begin with: the name of its cluster in library/fromStackFile.ts. */
const prefix = "cluster-";

/** A logical name without what all have in common: `cp1-join` for `cluster-cp1-join`. */
export function shortName(name: string): string {
  return name.startsWith(prefix) ? name.slice(prefix.length) : name;
}

/** The logical name for a short one. */
export function fullName(name: string): string {
  return `${prefix}${name}`;
}
