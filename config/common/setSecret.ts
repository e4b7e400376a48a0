// Messages about a missing secret advise this command. A program that passes its secrets as arguments needs other advice, so
// library/configOfArgs.ts asks here whether a message has the command.
const command = "kubeadm-ha set-secret";

/** Returns the command that stores a secret in the stack file, in backticks. `setSecretCommand("pki ca.key < FILE")` is an example. */
export function setSecretCommand(args: string): string {
  return `\`${command} ${args}\``;
}

/** Whether a message advises the command of {@link setSecretCommand}. */
export function advisesSetSecret(message: string): boolean {
  return message.includes(command);
}
