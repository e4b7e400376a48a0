import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import type { StackSettings } from "../../config/settings/stackSettings";
import { knownHostsName } from "../../config/sources/knownHosts";
import { loginOf } from "../../config/sources/logins";
import { sshArguments } from "./arguments";
import { placeLoneKey } from "./loneKey";

/** The settings that say how to reach the hosts of a stack. `logins` has each host's address, port and public host key. */
export type AccessSettings = Pick<StackSettings, "spec" | "logins" | "bastion">;

/**
 * Lets the program `ssh` log in to a stack's hosts. The constructor writes temporary files: a known_hosts file, and a link to the private
 * key or a copy of it. Pass the result of `arguments` to `ssh`, and call `remove` at the end.
 */
export class StackAccess {
  private readonly directory = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-"));
  private readonly knownHosts = path.join(this.directory, "known_hosts");
  /** The file with the private key; `undefined` with an SSH agent. */
  readonly key: string | undefined;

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
    this.key = spec.ssh.agent
      ? undefined
      : placeLoneKey(this.directory, spec.ssh.privateKeyFile ?? "", privateKey);
  }

  /** Returns the arguments of `ssh` for the host with this name, without the remote command. */
  arguments(host: string): string[] {
    const { knownHosts, key, settings } = this;
    return sshArguments({ knownHosts, key, bastion: settings.bastion }, loginOf(settings, host));
  }

  /** Deletes the temporary files. Whoever has created this object must call this method, because they may include a copy of the key. */
  remove(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}
