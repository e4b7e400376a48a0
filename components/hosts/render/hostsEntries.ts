import type { HostAddress } from "../../../config/schema/spec";

/** The lines that the product adds to /etc/hosts. If there are none, the host removes those of an earlier run. */
export function hostsEntries(entries: readonly HostAddress[]): string {
  return entries.map(({ address, name }) => `${address} ${name}\n`).join("");
}
