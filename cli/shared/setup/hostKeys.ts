// Fetches the SSH host keys that a new stack file will pin, compares them with the user's known_hosts, and asks about new ones.
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";

import { shellQuote } from "../../../components/text/assignments";
import { Failure } from "../../../config/common/failure";
import { knownHostsName } from "../../../config/sources/knownHosts";
import { absolutePath } from "../../../config/sources/readLocalFile";
import { forAllHosts } from "../hosts/pool";
import { say } from "../terminal/print";
import { withProgress } from "../terminal/progress";
import { indentedTable } from "../terminal/table";
import type { SshRoute, Connections } from "./connections";
import type { Questions } from "./questions";
import type { Server } from "./sshConfig";
import { targetText, type Target } from "./target";

/** The only type of host key that a stack file takes. */
const ed25519 = "ssh-ed25519";

/** A line of a known_hosts file that is about a server. */
interface KnownHostsEntry {
  readonly file: string;
  /** The server's name in that file. */
  readonly name: string;
  readonly isRevoked: boolean;
  readonly type: string;
  /** The key with its type in front, such as `ssh-ed25519 AAAA…`. */
  readonly key: string;
}

/**
 * Gets the servers' host keys and shows their fingerprints. The user decides whether to trust the keys that known_hosts does not have.
 *
 * @param access the private key and the jump host with which the servers are reached.
 * @returns the keys in the order of the servers.
 * @throws Failure if a server cannot be reached, a key contradicts known_hosts, or the user does not trust it.
 */
export async function trustedKeys(
  servers: readonly Server[],
  access: SshRoute,
  connections: Connections,
  questions: Questions,
): Promise<string[]> {
  const scanning = forAllHosts(servers, (server) =>
    checkedKey(server, (algorithms) => connections.scan(access, server, algorithms)),
  );
  const scanned = await withProgress("asking for the host keys", scanning);
  const rows = scanned.map(({ server: { host, port }, key, knownIn }) => [
    targetText({ host, port }),
    fingerprint(key),
    knownIn === undefined ? "new" : `as in ${knownIn}`,
  ]);
  say("Host keys (ed25519):", ...indentedTable(rows));
  if (scanned.some(({ knownIn }) => knownIn === undefined)) {
    say("On a host's console, `ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub` shows its key.");
    const flag = "--yes, or add the keys to ~/.ssh/known_hosts";
    const question = { message: "Trust the new keys?", flag, proposal: true };
    const isTrusted = await questions.confirm(question, false);
    questions.requireAnswers();
    if (!isTrusted) throw new Failure("the host keys are not trusted; nothing was written");
  }
  return scanned.map(({ key }) => key);
}

/**
 * Fetches a server's ed25519 key, and checks it against known_hosts. `knownIn` is the file that has the same key, if there is one.
 *
 * @param scan asks the server for its key of one of these algorithms, and returns `undefined` if it has none.
 */
async function checkedKey(
  server: Server,
  scan: (algorithms: string) => Promise<string | undefined>,
): Promise<{ server: Server; key: string; knownIn: string | undefined }> {
  const key = requireEd25519(server, await scan(ed25519));
  const entries = await entriesOf(server);
  const revoked = entries.find((entry) => entry.isRevoked && entry.key === key);
  if (revoked !== undefined) {
    throw new Failure(
      `${targetText(server)}: its host key ${fingerprint(key)} is revoked in ${revoked.file}`,
      "give the host a new key",
    );
  }
  const known = entries.filter(({ isRevoked }) => !isRevoked);
  const matching = known.find((entry) => entry.key === key);
  if (matching !== undefined) return { server, key, knownIn: matching.file };
  const expected = known.find(({ type }) => type === ed25519) ?? known[0];
  if (expected === undefined) return { server, key, knownIn: undefined };
  // known_hosts has this server, but not with this key. If it has another ed25519 key, that is a mismatch. If it only has keys of other
  // types, the server is asked for a key of such a type, which is compared instead.
  const presented = expected.type === ed25519 ? key : await scan(algorithmsOf(expected.type));
  // A match of another type cannot vouch for the ed25519 key. So that key counts as new, as it does if there is nothing to compare.
  if (presented === undefined || known.some((entry) => entry.key === presented)) {
    return { server, key, knownIn: undefined };
  }
  throw new Failure(
    `${targetText(server)}: its host key is ${fingerprint(presented)}, but ${expected.file} has ${fingerprint(expected.key)}`,
    `check that it is the right machine. If it was reinstalled: ssh-keygen -R ${shellQuote(expected.name)} -f ${shellQuote(expected.file)}`,
  );
}

/** Returns the key that a scan for ed25519 has found. @throws Failure if it has found none. */
export function requireEd25519(server: Target, key: string | undefined): string {
  if (key !== undefined) return key;
  throw new Failure(`${targetText(server)}: the host has no ed25519 host key`, {
    fix: "run `ssh-keygen -A` there, allow ssh-ed25519 in its sshd_config, and restart its SSH server",
  });
}

function algorithmsOf(keyType: string): string {
  // An RSA key has three names, one for each hash of its signatures.
  return keyType === "ssh-rsa" ? "rsa-sha2-512,rsa-sha2-256,ssh-rsa" : keyType;
}

/** Finds a server's lines in the user's known_hosts files. `ssh-keygen` searches, because the names there may be hashed, or be patterns. */
async function entriesOf({
  host,
  port,
  hostKeyAlias,
  knownHostsFiles,
}: Server): Promise<KnownHostsEntry[]> {
  const name = hostKeyAlias ?? knownHostsName(host, port);
  const entries: KnownHostsEntry[] = [];
  for (const file of [...new Set(knownHostsFiles.map(absolutePath))].filter(existsSync)) {
    // A line is `[@revoked] NAMES TYPE KEY`. Comments and the lines `@cert-authority` do not match.
    const lines = (await linesAbout(name, file)).matchAll(
      /^(@revoked\s+)?[^\s#@]\S*\s+((?:ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp\d+))\s+(\S+)/gm,
    );
    for (const [, revoked, type = "", key = ""] of lines) {
      entries.push({ file, name, isRevoked: revoked !== undefined, type, key: `${type} ${key}` });
    }
  }
  return entries;
}

function linesAbout(name: string, file: string): Promise<string> {
  return new Promise((resolve, reject) => {
    execFile("ssh-keygen", ["-F", name, "-f", file], (error, stdout, stderr) => {
      // The exit code 1 means that there is no such line.
      if (error === null || error.code === 1) resolve(stdout);
      else reject(new Failure(`ssh-keygen cannot read ${file}: ${stderr.trim() || error.message}`));
    });
  });
}

/** Returns a key's fingerprint as `ssh-keygen -l` prints it. */
export function fingerprint(key: string): string {
  const digest = createHash("sha256").update(Buffer.from(key.split(" ")[1] ?? "", "base64"));
  return `SHA256:${digest.digest("base64").replace(/=+$/, "")}`;
}
