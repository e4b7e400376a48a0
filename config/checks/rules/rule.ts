// A rule checks what the schema cannot: mostly that several settings of a stack file fit together. all.ts lists the rules.
import type { Problem } from "../../common/problem";
import type { HostEntry } from "../../facts/topology";
import type { Spec } from "../../schema/spec";

/** The settings of a stack file, and its hosts. */
interface AllSettings extends Spec {
  /** The hosts with valid entries. Rules must read entries here: the lists have placeholders for invalid entries (validPart.ts). */
  readonly hosts: readonly HostEntry[];
}

/** Some settings of a stack file, by name. */
export type Settings<K extends keyof AllSettings = keyof AllSettings> = Pick<AllSettings, K>;

/** A rule that runs only if all the settings that it needs are valid. */
export type Rule = (settings: Partial<Settings>) => readonly Problem[];

/**
 * Makes a {@link Rule} of a function.
 *
 * @param needs the settings that the function reads; the compiler ensures that it reads no others.
 */
export function rule<K extends keyof Settings>(
  needs: readonly K[],
  find: (settings: Settings<K>) => readonly Problem[],
): Rule {
  return (settings) =>
    needs.every((name) => name in settings) ? find(settings as Settings<K>) : [];
}
