// Builds the command lines that messages suggest to the user.
import { shellQuote } from "../../../components/text/assignments";

/** The options with which the user has chosen a cluster. */
export interface StackChoice {
  readonly stack?: string | undefined;
  readonly configFile?: string | undefined;
  readonly cluster?: string | undefined;
}

/** Joins words into a command line that the user can copy into a shell. */
export function shellLine(words: readonly string[]): string {
  return words.map((word) => (/^[\w./-]+$/.test(word) ? word : shellQuote(word))).join(" ");
}

/** Returns another command of `kubeadm-ha` for the same cluster, such as `kubeadm-ha status --stack prod`. */
export function commandFor(
  { stack, configFile, cluster }: StackChoice,
  ...words: readonly string[]
): string {
  const line = ["kubeadm-ha", ...words];
  if (stack !== undefined) line.push("--stack", stack);
  if (configFile !== undefined) line.push("--config-file", configFile);
  if (cluster !== undefined) line.push("--cluster", cluster);
  return shellLine(line);
}
