// Validation rules that keep one machine from having two entries in the stack file.
import type { Problem } from "../../common/problem";
import { ipv6AddressOf } from "../../facts/dualStack";
import type { HostSpec } from "../../schema/spec";
import { sshServerOf } from "../../sources/logins";
import type { Settings } from "./rule";

const onlyOneEntry = "each machine must have exactly one entry";

/** Checks that no two hosts have the same name or address. The address of a host with `gone: true` is free again. */
export function duplicateHostProblems({ hosts }: Settings<"hosts">): Problem[] {
  return (["name", "address", "ipv6Address"] as const).flatMap((field) =>
    duplicatesOf(field === "name" ? hosts : withoutLostHosts(hosts), (host) =>
      field === "ipv6Address" ? ipv6AddressOf(host) : host[field],
    ).map(({ path, first, value }) => ({
      path: `${path}.${field}`,
      message: `${value} is already used by ${first}; ${onlyOneEntry}`,
    })),
  );
}

/** Checks that no two hosts have the same SSH address and port. {@link duplicateHostProblems} reports hosts with the same `address`. */
export function duplicateLoginProblems({ hosts, ssh }: Settings<"hosts" | "ssh">): Problem[] {
  const reported = new Set(
    duplicatesOf(withoutLostHosts(hosts), ({ address }) => address).map(
      ({ path, first }) => `${path} ${first}`,
    ),
  );
  return duplicatesOf(withoutLostHosts(hosts), (entry) => {
    const { host, port } = sshServerOf(ssh, entry);
    return `${host}:${port}`;
  })
    .filter(({ path, first }) => !reported.has(`${path} ${first}`))
    .map(({ path, first, value }) => ({
      path: `${path}.ssh`,
      message: `${value} is already used by ${first}; ${onlyOneEntry}`,
    }));
}

function withoutLostHosts(hosts: Settings<"hosts">["hosts"]): Settings<"hosts">["hosts"] {
  return hosts.filter(({ host }) => !host.gone);
}

/** The hosts that have the same value as an earlier host. `first` is the path of that earlier host. */
function duplicatesOf(
  hosts: Settings<"hosts">["hosts"],
  valueOf: (host: HostSpec) => string | undefined,
): readonly { readonly path: string; readonly first: string; readonly value: string }[] {
  const seen = new Map<string, string>();
  return hosts.flatMap(({ path, host }) => {
    const value = valueOf(host);
    if (value === undefined) return [];
    const first = seen.get(value);
    if (first === undefined) seen.set(value, path);
    return first === undefined ? [] : [{ path, first, value }];
  });
}
