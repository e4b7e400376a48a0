import type { Outcome } from "./sandbox";

/** The outcome of a check of members that succeeds: it prints the time, and that of an external etcd the names of removed members. */
export const checked: Outcome = {
  code: 0,
  stdout: expect.stringMatching(/^\d{10}( [\w ]+)?$/) as string,
  stderr: "",
};

/** The parameter REMOVED of a state that is up to date: the names that begin a line of the record, but none of the wanted members. */
export function removedFrom(record: string | undefined, wanted: string): string {
  const namesIn = (lines = ""): Set<string> => new Set(lines.match(/^\S+/gm));
  return [...namesIn(record).difference(namesIn(wanted))].join(" ");
}
