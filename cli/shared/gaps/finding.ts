/** Why a host cannot get something, or why that is not known. */
export interface Finding {
  /** `source` is a server that fails as a whole. */
  readonly kind: "source" | "package" | "conflict" | "image" | "archive" | "unchecked";
  /** What is wrong, in equal words for all hosts and downloads that have this cause. */
  readonly problem: string;
  /** The server works, and says only that it has no such image or archive. */
  readonly isAbsent?: boolean;
}

/** The words that begin a line about something that could not be checked. */
export const uncheckedLabel = "not checked: ";

/** The finding about something that could not be checked. */
export function unchecked(problem: string): Finding {
  return { kind: "unchecked", problem };
}
