import type { Finding } from "../description";
import type { Leaf } from "./leaves";

/** A finding without its hosts. */
export type Remark = Omit<Finding, "hosts">;

/** The settings of one program, and what the user has to know about them. */
export interface Reading {
  readonly leaves: readonly Leaf[];
  readonly remarks: readonly Remark[];
}

/** See {@link Finding.kind}. */
export function obstacle(what: string, fix: string): Remark {
  return { kind: "obstacle", what, fix };
}

/** See {@link Finding.kind}. */
export function loss(what: string, fix: string): Remark {
  return { kind: "loss", what, fix };
}

/** See {@link Finding.kind}. */
export function note(what: string, fix?: string): Remark {
  return { kind: "note", what, ...(fix !== undefined && { fix }) };
}

/** One remark that names all of these things; none if there are none. */
export function naming(names: readonly string[], remark: (list: string) => Remark): Remark[] {
  return names.length === 0 ? [] : [remark([...new Set(names)].join(", "))];
}

/** The findings of these remarks. */
export function about(hosts: readonly string[], remarks: readonly Remark[]): Finding[] {
  return remarks.map((remark) => ({ ...remark, hosts }));
}
