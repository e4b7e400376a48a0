// Reads the hosts' public SSH keys from the user's known_hosts file. Pulumi's Command plugin, which runs the steps over SSH, must be given
// the key that it should expect from each host.
import { createHmac } from "node:crypto";

/** A server's name in a known_hosts file. OpenSSH writes port 22 as the bare host, and would not find `[host]:22`. */
export function knownHostsName(host: string, port: number): string {
  return port === 22 ? host : `[${host}]:${port}`;
}

/**
 * Finds servers' ed25519 keys in the text of an OpenSSH known_hosts file.
 *
 * The patterns are those of sshd(8): plain, comma-separated, wildcard, `[host]:port` and hashed (`|1|salt|hash`). A key in an
 * `@revoked` line is never used, and `@cert-authority` lines are ignored. Only ed25519 keys count: with an RSA key the plugin would
 * use the SHA-1 algorithm, which current servers no longer offer.
 *
 * `ssh` accepts any of a host's keys, but the plugin takes exactly one. So the last key in the file wins. If a machine was reinstalled,
 * that is its new key, which `ssh-keyscan >>` has appended.
 *
 * @returns a map from {@link knownHostsName} to a text such as `ssh-ed25519 AAAA…`. Servers without a key are missing from it.
 */
export function findHostKeys(
  knownHosts: string,
  servers: readonly { readonly host: string; readonly port: number }[],
): ReadonlyMap<string, string> {
  // A line is `[@MARKER] PATTERNS TYPE KEY`.
  const entries = knownHosts.split("\n").flatMap((line) => {
    const words = line.trim().split(/\s+/);
    const marker = words[0]?.startsWith("@") ? words.shift() : undefined;
    const [patterns = "", type, key] = words;
    const isUsable = type === "ssh-ed25519" && key !== undefined && !patterns.startsWith("#");
    return isUsable ? [{ marker, patterns, key }] : [];
  });
  const revocations = entries.filter(({ marker }) => marker === "@revoked");
  const isRevoked = (key: string, name: string): boolean =>
    revocations.some(
      (entry) => entry.key === key && namesMatching(entry.patterns, new Set([name])).length > 0,
    );
  // The lines are read from the end, so the first key that is found for a server counts. The servers are reversed too, but only for speed.
  // Comparing a server with a hashed line costs a hash, and if the file lists the servers in our order, the first comparison matches.
  const wanted = new Set(servers.map(({ host, port }) => knownHostsName(host, port)).reverse());
  const keysByName = new Map<string, string>();
  for (const { marker, patterns, key } of entries.reverse()) {
    if (marker !== undefined) continue;
    for (const name of namesMatching(patterns, wanted)) {
      if (isRevoked(key, name)) continue;
      keysByName.set(name, `ssh-ed25519 ${key}`);
      wanted.delete(name);
    }
  }
  return keysByName;
}

/** The names that a line's patterns match. The names must be in lowercase, as the stack file has them. */
function namesMatching(patterns: string, names: ReadonlySet<string>): string[] {
  if (patterns.startsWith("|1|")) {
    // A hashed line stands for a single name: the name whose HMAC with the line's salt is the line's hash.
    const [, , salt = "", hash = ""] = patterns.split("|");
    const key = Buffer.from(salt, "base64");
    for (const name of names) {
      if (createHmac("sha1", key).update(name).digest("base64") === hash) return [name];
    }
    return [];
  }
  const patternList = patterns.toLowerCase().split(",");
  if (!/[*?!]/.test(patterns)) return patternList.filter((name) => names.has(name));
  // A name must match some pattern, and no negated pattern (`!PATTERN`). The negated patterns do no harm in `included`: no name begins
  // with `!`, so they never match there.
  const included = patternList.map(wildcard);
  const excluded = patternList
    .filter((pattern) => pattern.startsWith("!"))
    .map((pattern) => wildcard(pattern.slice(1)));
  return [...names].filter(
    (name) =>
      included.some((expression) => expression.test(name)) &&
      !excluded.some((expression) => expression.test(name)),
  );
}

/** Converts a pattern in which `*` stands for any text and `?` for one character. */
function wildcard(pattern: string): RegExp {
  const expression = pattern
    .replace(/[.+^${}()|[\]\\]/g, "\\$&")
    .replace(/\*+/g, ".*")
    .replace(/\?/g, ".");
  return new RegExp(`^${expression}$`);
}
