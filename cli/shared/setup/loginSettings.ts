// Writes SSH logins into the settings of a new stack file, for `kubeadm-ha init` and `adopt`, which have tested these logins. What most
// hosts share goes into the top-level `ssh`, and each host's `ssh` keeps only what differs.
import { merge } from "../../../components/text/merge";
import { isTree, valueAt, type Tree } from "../../../config/common/tree";
import type { SshLogin } from "../../../config/sources/logins";
import type { SshRoute } from "./connections";

/** Returns the section `ssh` with the user and the port that most hosts have. */
export function commonLogin(logins: readonly SshLogin[]): Tree {
  const ports = logins.map((login) => login.port);
  // If no two hosts share a port, no port is the common one, and SSH's default stays.
  const allPortsDiffer = ports.length > 1 && new Set(ports).size === ports.length;
  const port = allPortsDiffer ? 22 : mostFrequent(ports);
  return { user: mostFrequent(logins.map(({ user }) => user)), ...(port !== 22 && { port }) };
}

/** Adds the key and the jump host (`bastion`) to the top-level `ssh`, and shortens each host's `ssh`. No `keyFile` means the SSH agent. */
export function withAccess(settings: Tree, { keyFile, bastion }: SshRoute): Tree {
  const ssh = {
    privateKeyFile: keyFile ?? null,
    agent: keyFile === undefined ? true : null,
    bastion: bastion ?? null,
  };
  return withShortLogins(merge(settings, { ssh }));
}

function mostFrequent<T>(values: readonly T[]): T | undefined {
  const count = (value: T): number => values.filter((other) => other === value).length;
  return [...new Set(values)].sort((a, b) => count(b) - count(a))[0];
}

/**
 * Removes the values that equal the defaults from each host's `ssh`. The defaults are the top-level user and port, and the host's address.
 * The user's `--set` can change them, so this must run after those changes.
 */
function withShortLogins(settings: Tree): Tree {
  const defaults = {
    user: valueAt(settings, "ssh.user"),
    port: valueAt(settings, "ssh.port") ?? 22,
  };
  const shortenHost = (entry: unknown): unknown => {
    if (!isTree(entry) || !isTree(entry["ssh"])) return entry;
    const implied: Tree = { ...defaults, host: entry["address"] };
    const differing = Object.entries(entry["ssh"]).filter(([key, value]) => value !== implied[key]);
    return { ...entry, ssh: Object.fromEntries(differing) };
  };
  // Hosts are in top-level lists, such as `workers`, or below a key `hosts`, as in `etcd.hosts`.
  const shortenHostsIn = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(shortenHost);
    return isTree(value) && "hosts" in value
      ? { ...value, hosts: shortenHostsIn(value["hosts"]) }
      : value;
  };
  return Object.fromEntries(
    Object.entries(settings).map(([key, value]) => [key, shortenHostsIn(value)]),
  );
}
