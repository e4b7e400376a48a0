// Says what to change if the user's own `ssh` can log in, but Pulumi cannot. Pulumi reads no configuration of ssh. It offers the same to a
// host and to its jump host: either one private key without a certificate, or all keys of the agent at $SSH_AUTH_SOCK in their order.
import { existsSync } from "node:fs";

import { Failure } from "../../../config/common/failure";
import type { SshLogin } from "../../../config/sources/logins";
import { absolutePath, readLocalFile } from "../../../config/sources/readLocalFile";
import { shellPath } from "../../../config/sources/shellPath";
import { ownAgentCommand } from "../../../config/sources/sshAgent";
import { needsAgent, privateKeyFault } from "../../../config/sources/sshPrivateKey";
import { sshReason } from "./connections";
import type { Server } from "./sshConfig";
import { targetText } from "./target";

/** What the user's own `ssh` offers to a server. */
export type Identities = Pick<Server, "keyFiles" | "certificateFiles" | "agent">;

/** The error for a refused login. @param refusals each key that was tried, in words, with what ssh has printed. */
export function loginRefusal(
  login: SshLogin,
  refusals: ReadonlyMap<string, string>,
  servers: readonly Identities[],
  usualFix: string,
): Failure {
  const attempts = [...refusals].map(([key, stderr]) => `${key} (${sshReason(stderr)})`);
  const hasTooManyKeys = attempts.some((text) => text.includes("Too many authentication failures"));
  const advice = otherAgentAdvice(servers) ?? ownAgentAdvice(servers, hasTooManyKeys);
  return new Failure(
    `${targetText(login)}: the login is refused with ${attempts.join(", and with ")}`,
    advice === undefined ? usualFix : `${advice}. If plain \`ssh\` is refused too, ${usualFix}`,
  );
}

/** Says how Pulumi gets the agent of ssh's option IdentityAgent; `undefined` if ssh uses the same agent as Pulumi. */
export function otherAgentAdvice(servers: readonly Identities[]): string | undefined {
  const isOther = ({ agent }: Identities): boolean =>
    agent !== undefined && agent !== process.env["SSH_AUTH_SOCK"];
  const socket = servers.find(isOther)?.agent;
  if (socket === undefined) return undefined;
  return `Pulumi does not read ssh's IdentityAgent, so run \`export SSH_AUTH_SOCK=${shellPath(socket)}\`, add that line to your shell's profile, and use the agent`;
}

/** Says how to get an agent with just the keys that ssh uses; `undefined` if nothing suggests that this helps. */
function ownAgentAdvice(
  servers: readonly Identities[],
  hasTooManyKeys: boolean,
): string | undefined {
  const filesByServer = servers.map(({ keyFiles }) => [
    ...new Set(keyFiles.filter(isPrivateKey).map(absolutePath)),
  ]);
  const files = [...new Set(filesByServer.flat())];
  const [certificate] = servers.flatMap((server) => server.certificateFiles).filter(exists);
  const hasCertificateBeside = files.some((file) => exists(`${file}-cert.pub`));
  const reasons = [
    hasTooManyKeys &&
      "the agent has too many keys: Pulumi offers all of them in the order of `ssh-add -l`, and the server gives up after a few",
    (hasCertificateBeside || certificate !== undefined) &&
      "Pulumi takes a certificate only from the agent",
    files.some((file) => needsAgent(readLocalFile(file) ?? "")) &&
      "Pulumi takes a key with a passphrase or on a security key only from the agent",
    filesByServer.some((own) => own.length < files.length) &&
      "the servers have different keys, and Pulumi takes only one key file",
  ];
  const reason = reasons.find((text) => text !== false);
  if (reason === undefined) return undefined;
  const [first] = files;
  if (first === undefined)
    return `${reason}. Make the right key one of the agent's first, or raise MaxAuthTries in each server's sshd_config`;
  // ssh-add only finds a certificate beside its key.
  const link =
    certificate === undefined || hasCertificateBeside
      ? ""
      : `ln -s ${shellPath(absolutePath(certificate))} ${shellPath(`${first}-cert.pub`)} && `;
  return `${reason}. Run \`${link}${ownAgentCommand(files)}\` in the shell for kubeadm-ha and Pulumi, and use the agent`;
}

function isPrivateKey(file: string): boolean {
  const fault = privateKeyFault(readLocalFile(file) ?? "");
  return fault === undefined || fault === "encrypted";
}

function exists(file: string): boolean {
  return existsSync(absolutePath(file));
}
