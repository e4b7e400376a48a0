import { findHostKeys, knownHostsName } from "../../config/sources/knownHosts";

/** {@link findHostKeys} for one server; `undefined` if the file has no key for it. */
export function findHostKey(knownHosts: string, host: string, port: number): string | undefined {
  return findHostKeys(knownHosts, [{ host, port }]).get(knownHostsName(host, port));
}
