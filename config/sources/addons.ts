import type { Spec } from "../schema/spec";
import { readLocalFile } from "./readLocalFile";

/** One of the user's add-ons. */
export interface Addon {
  readonly name: string;
  /** Its text; empty if its file cannot be read. */
  readonly manifest: string;
}

/** The add-ons of the stack file, in its order. */
export function addonsOf({ addons }: Pick<Spec, "addons">): readonly Addon[] {
  return addons.map(({ name, file, manifest }) => ({
    name,
    manifest: (file === undefined ? manifest : readLocalFile(file)) ?? "",
  }));
}
