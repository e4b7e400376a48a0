// Validation rules that keep one machine from having two entries in the stack file.
import type { Problem } from "../../common/problem";
import { ipv6AddressOf } from "../../facts/dualStack";
import type { HostSpec } from "../../schema/spec";
import { sshServerOf } from "../../sources/logins";
import type { Settings } from "./rule";

/** Checks that no two hosts have the same name or address. A lost host keeps its name, but another host may use its address. */
export function duplicateHostProblems({ hosts }: Settings<"hosts">): Problem[] {
  const liveHosts = withoutLostHosts(hosts);
  return [
    ...duplicatesOf(hosts, ({ name }) => name).map(problemAt("name")),
    ...duplicatesOf(liveHosts, ({ address }) => address).map(problemAt("address")),
    ...duplicatesOf(liveHosts, ipv6AddressOf).map(problemAt("ipv6Address")),
  ];
}

/** Checks that no two hosts are reached at the same SSH address and port. */
export function duplicateLoginProblems({ hosts, ssh }: Settings<"hosts" | "ssh">): Problem[] {
  const liveHosts = withoutLostHosts(hosts);
  const sameAddress = duplicatesOf(liveHosts, ({ address }) => address);
  const sameLogin = duplicatesOf(liveHosts, (entry) => {
    const { host, port } = sshServerOf(ssh, entry);
    return `${host}:${port}`;
  });
  // duplicateHostProblems has already reported two hosts with the same `address`, so that pair gets no second problem.
  const isReported = ({ path, first }: Duplicate): boolean =>
    sameAddress.some((duplicate) => duplicate.path === path && duplicate.first === first);
  return sameLogin.filter((duplicate) => !isReported(duplicate)).map(problemAt("ssh"));
}

/** A host that has the same value as an earlier host. `path` is the path of this host's entry, and `first` that of the earlier host's. */
interface Duplicate {
  readonly path: string;
  readonly first: string;
  readonly value: string;
}

/** Returns a function that turns a duplicate into a problem of this key of the host's entry, such as `workers[0].name`. */
function problemAt(key: string): (duplicate: Duplicate) => Problem {
  return ({ path, first, value }) => ({
    path: `${path}.${key}`,
    message: `${value} is already used by ${first}; each machine must have exactly one entry`,
  });
}

function withoutLostHosts(hosts: Settings<"hosts">["hosts"]): Settings<"hosts">["hosts"] {
  return hosts.filter(({ host }) => !host.gone);
}

function duplicatesOf(
  hosts: Settings<"hosts">["hosts"],
  valueOf: (host: HostSpec) => string | undefined,
): Duplicate[] {
  const firstPathByValue = new Map<string, string>();
  return hosts.flatMap(({ path, host }) => {
    const value = valueOf(host);
    if (value === undefined) return [];
    const first = firstPathByValue.get(value);
    if (first === undefined) firstPathByValue.set(value, path);
    return first === undefined ? [] : [{ path, first, value }];
  });
}
