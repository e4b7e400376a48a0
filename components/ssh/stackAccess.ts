import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import type { StackSettings } from "../../config/settings/stackSettings";
import { knownHostsName } from "../../config/sources/knownHosts";
import { loginOf } from "../../config/sources/logins";
import { absolutePath, readLocalFile } from "../../config/sources/readLocalFile";
import { inOpenSshFormat, keyForOpenSsh } from "../../config/sources/sshPrivateKey";
import { sshArguments } from "./arguments";

/** The settings that say how to reach the hosts of a stack. */
export type AccessSettings = Pick<StackSettings, "spec" | "logins" | "bastion">;

/** Writes the temporary files with which `ssh` logs in to a stack's hosts: a known_hosts file, and if necessary a copy of the key. */
export class StackAccess {
  private readonly directory = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-"));
  private readonly knownHosts = path.join(this.directory, "known_hosts");
  /** The file with the private key; `undefined` with an SSH agent. */
  private readonly key: string | undefined;

  /** @param privateKey the text of the SSH key. Default: the contents of `ssh.privateKeyFile`. */
  constructor(
    private readonly settings: AccessSettings,
    privateKey: string | undefined,
  ) {
    const { logins, bastion, spec } = settings;
    const knownHostLines = [
      ...logins.values(),
      ...(bastion === undefined ? [] : [bastion]),
    ].flatMap(({ host, port, hostKey }) =>
      hostKey === undefined ? [] : [`${knownHostsName(host, port)} ${hostKey}\n`],
    );
    writeFileSync(this.knownHosts, knownHostLines.join(""));
    this.key = spec.ssh.agent ? undefined : this.keyFile(privateKey);
  }

  /** Returns the arguments of `ssh` for a host, without the remote command. */
  arguments(host: string): string[] {
    const { knownHosts, key, settings } = this;
    return sshArguments({ knownHosts, key, bastion: settings.bastion }, loginOf(settings, host));
  }

  /** Deletes the files. The owner must call this, because they may include a copy of the key. */
  remove(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }

  /** Returns the user's key file, or a copy if `ssh` would refuse it. Unlike Pulumi, `ssh` refuses loose permissions and other formats. */
  private keyFile(privateKey: string | undefined): string {
    const userFile = absolutePath(this.settings.spec.ssh.privateKeyFile ?? "");
    const text = inOpenSshFormat(keyForOpenSsh(privateKey ?? readLocalFile(userFile) ?? ""));
    const stats = statSync(userFile, { throwIfNoEntry: false });
    const isUsable =
      stats?.isFile() === true &&
      (stats.mode & 0o077) === 0 &&
      readFileSync(userFile, "utf8") === text;
    if (isUsable) return userFile;
    const copy = path.join(this.directory, "key");
    writeFileSync(copy, text, { mode: 0o600 });
    return copy;
  }
}
