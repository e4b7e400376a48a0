// Lets the options that choose a cluster stand before the command, as in `kubeadm-ha --stack prod status`.
import type { Command } from "commander";

/** Separates the leading `--stack`, `--config-file` and `--cluster`, with their values, from the rest of the arguments. */
export function splitLeadingOptions(args: readonly string[]): {
  readonly options: readonly string[];
  readonly rest: readonly string[];
} {
  const flag = /^(-s|--stack|--config-file|--cluster)(=|$)/;
  let end = 0;
  // `--stack=prod` is one argument, and `--stack prod` is two.
  while (flag.test(args[end] ?? "")) end += args[end]?.includes("=") ? 1 : 2;
  return { options: args.slice(0, end), rest: args.slice(end) };
}

/** Puts the options directly after the command's name. If they stood at the end, `kubeadm-ha ssh` would pass them to the host. */
export function insertOptions(
  command: Command,
  args: readonly string[],
  options: readonly string[],
): string[] {
  if (command.commands.length === 0) return [...options, ...args];
  const subcommand = command.commands.find((child) => child.name() === args[0]);
  // Without a known command, only the help or an error is printed.
  if (subcommand === undefined) return [...args];
  return [subcommand.name(), ...insertOptions(subcommand, args.slice(1), options)];
}
