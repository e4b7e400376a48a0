import type { HostAddress } from "../../config/schema/spec";

/** `name address`, a line for each host: how steps read lists of hosts. */
export function hostLines(hosts: readonly HostAddress[]): string {
  return hosts.map(({ name, address }) => `${name} ${address}\n`).join("");
}
