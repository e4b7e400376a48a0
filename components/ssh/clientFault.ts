import { spawnSync } from "node:child_process";

import type { Objection } from "../../config/common/failure";
import { sshArguments } from "./arguments";

/**
 * Finds out why the program `ssh` cannot work on this machine for any host. Pulumi has its own SSH client, so its steps may work anyway.
 *
 * @returns `undefined` if `ssh` starts, and accepts the options that it gets for a login.
 */
export function sshClientFault(): Objection | undefined {
  const access = { knownHosts: "none", key: undefined, bastion: undefined };
  const login = { host: "localhost", port: 22, user: "root", hostKey: undefined };
  // With -G, ssh prints its settings, and connects to nothing.
  const args = ["-G", ...sshArguments(access, login)];
  const { status, error, stderr } = spawnSync("ssh", args, { encoding: "utf8" });
  if (status === 0) return undefined;
  if (error !== undefined && "code" in error && error.code === "ENOENT") {
    return { problem: "this machine has no program `ssh`", fix: "install OpenSSH's client" };
  }
  const message = error?.message ?? stderr.trim().split(/\r?\n/).join("; ");
  const [, uid] = /No user exists for uid (\d+)/.exec(message) ?? [];
  if (uid !== undefined) {
    return {
      problem: `\`ssh\` does not start on this machine, because the uid ${uid} has no user name`,
      fix: `add a user with the uid ${uid} to /etc/passwd, or run the container as a user that its image has`,
    };
  }
  return {
    problem: `\`ssh\` does not work on this machine: ${message || "it fails without a message"}`,
    fix: "install a current release of OpenSSH's client",
  };
}
