// SSH for commands such as `kubeadm-ha init` and `adopt`, which log in to hosts before a stack file exists.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { sshArguments } from "../../../components/ssh/arguments";
import { placeLoneKey } from "../../../components/ssh/loneKey";
import { printableLine } from "../../../components/text/printable";
import { Failure } from "../../../config/common/failure";
import { knownHostsName } from "../../../config/sources/knownHosts";
import type { SshLogin } from "../../../config/sources/logins";
import { readLocalFile } from "../../../config/sources/readLocalFile";
import { runSsh, type SshResult } from "../hosts/sshClient";
import { endingSignals } from "../terminal/signals";
import { targetText } from "./target";

/** The private key and the jump host with which ssh reaches the hosts. */
export interface SshRoute {
  /** The file with the private key; `undefined` for the SSH agent. */
  readonly keyFile: string | undefined;
  /** The login of the jump host; `undefined` if the hosts are reached directly. */
  readonly bastion: SshLogin | undefined;
}

/** The time limit for one connection, in milliseconds. It is enough for any script that only reads a host. */
const timeLimit = 120_000;

/** SSH connections to hosts that are in no stack yet. */
export class Connections {
  /** Holds the private keys, and a known_hosts file for each connection. The directory is deleted when this process ends. */
  private readonly directory = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-"));
  private fileCount = 0;
  /** The keys that ssh gets, by the user's files. */
  private readonly loneKeys = new Map<string, string>();

  constructor() {
    process.once("exit", () => rmSync(this.directory, { recursive: true, force: true }));
    for (const signal of endingSignals) {
      // A signal would end the process without the "exit" event, and leave the directory behind. 130 is the usual exit code after Ctrl-C.
      process.once(signal, () => process.exit(130));
    }
  }

  /** Runs a script in bash, as the login user. */
  run(
    route: SshRoute,
    login: SshLogin,
    script: string,
    milliseconds = timeLimit,
  ): Promise<SshResult> {
    const args = [...this.loginArguments(route, login), "bash -s"];
    return runSsh(args, script, AbortSignal.timeout(milliseconds));
  }

  /** Returns the arguments of `ssh` for a login. The caller appends the remote command. */
  loginArguments({ keyFile, bastion }: SshRoute, login: SshLogin): string[] {
    const knownHosts = this.knownHosts(bastion === undefined ? [login] : [login, bastion]);
    const key =
      keyFile &&
      this.loneKeys.getOrInsertComputed(keyFile, (file) => placeLoneKey(this.directory, file));
    return sshArguments({ knownHosts, key, bastion }, login);
  }

  /**
   * Asks a server for its host key, without logging in. This uses ssh itself, because `ssh-keyscan` cannot go through a jump host.
   *
   * @param algorithms as in ssh's HostKeyAlgorithms.
   * @returns a line such as `ssh-ed25519 AAAA…`; `undefined` if the server has no such key.
   * @throws Failure if the server cannot be reached.
   */
  async scan(
    route: SshRoute,
    server: Omit<SshLogin, "hostKey">,
    algorithms: string,
  ): Promise<string | undefined> {
    // The server is passed without a host key below. Our options then let ssh accept any key, and ssh writes it into this empty file.
    // The login that follows is meant to fail.
    const file = this.knownHosts([]);
    // ssh takes the first value of a repeated option, so these options override those of `loginArguments`.
    const options = [
      `UserKnownHostsFile="${file}"`,
      `HostKeyAlgorithms=${algorithms}`,
      "PreferredAuthentications=none",
      "LogLevel=INFO",
    ].flatMap((option) => ["-o", option]);
    const args = [
      ...options,
      ...this.loginArguments(route, { ...server, hostKey: undefined }),
      "true",
    ];
    const { stderr } = await runSsh(args, "", AbortSignal.timeout(timeLimit));
    // A line of known_hosts reads `HOST TYPE KEY`.
    const [, key] = /^\S+ (\S+ \S+)$/m.exec(readLocalFile(file) ?? "") ?? [];
    if (key !== undefined || stderr.includes("no matching host key type")) return key;
    throw cannotConnect(route, server, stderr);
  }

  /** Writes a new known_hosts file with the host keys of these logins, and returns its path. */
  private knownHosts(logins: readonly SshLogin[]): string {
    const file = path.join(this.directory, `known_hosts-${(this.fileCount += 1)}`);
    const lines = logins.map(({ host, port, hostKey }) =>
      hostKey === undefined ? "" : `${knownHostsName(host, port)} ${hostKey}\n`,
    );
    writeFileSync(file, lines.join(""));
    return file;
  }
}

/** The error for a connection that has failed. @param stderr what ssh has printed. */
export function cannotConnect(
  { bastion }: SshRoute,
  server: Omit<SshLogin, "hostKey">,
  stderr: string,
): Failure {
  const from = bastion === undefined ? "here (--jump names a jump host)" : targetText(bastion);
  const reason = sshReason(stderr);
  const ifLimited = `if it has just answered, \`ufw limit\` refuses the sixth connection in 30 s: wait that long, and run \`ufw prepend allow from YOUR-ADDRESS to any port ${server.port} proto tcp\` there. Otherwise `;
  return new Failure(`${targetText(server)}: cannot connect by SSH: ${reason}`, {
    fix: `${reason.includes("Connection refused") ? ifLimited : ""}check the address and the port, and that the host can be reached from ${from}`,
  });
}

/** Puts what ssh has printed into one line. A server chooses a part of that text. */
export function sshReason(stderr: string): string {
  return printableLine(stderr.trim().split(/\r?\n/).join("; "));
}
