// How `kubeadm-ha set-secret` gets the secret's value, which is never an argument of the command.
import { isUtf8 } from "node:buffer";
import { buffer } from "node:stream/consumers";

import { Failure } from "../../../config/common/failure";
import type { SecretKey } from "../../../config/sources/stackFile";
import { Questions } from "../../shared/setup/questions";

/** These secrets are never asked for. A prompt takes one line, so the rest of a pasted key would go to the shell. */
const multilineSecrets: readonly SecretKey[] = [
  "sshPrivateKey",
  "backupCredentials",
  "pki",
  "secretFiles",
];

const pipeFileAdvice = "add `< FILE` to the command, with a file that contains the value";

/** Reads a secret's value from standard input, or asks for it without showing it. @throws Failure if there is none. */
export async function readValue(secret: SecretKey): Promise<string> {
  const value = await (process.stdin.isTTY ? ask(secret) : readInput());
  if (!value)
    throw new Failure(`no value was given for ${secret}; nothing was changed`, pipeFileAdvice);
  return value;
}

async function ask(secret: SecretKey): Promise<string | undefined> {
  if (multilineSecrets.includes(secret)) return undefined;
  const question = { message: "What is the value? It must be one line.", flag: pipeFileAdvice };
  const acceptsProposals = false;
  const acceptAnyAnswer = (): undefined => undefined;
  return new Questions(acceptsProposals).password(question, acceptAnyAnswer);
}

async function readInput(): Promise<string> {
  const bytes = await buffer(process.stdin);
  if (!isUtf8(bytes))
    throw new Failure(
      "the value is not text in UTF-8; nothing was changed",
      "save the file as UTF-8",
    );
  // `pulumi config set` drops the last line break, too. If the same file gave another value here, steps would run again on the hosts.
  return bytes.toString().replace(/\r?\n$/, "");
}
