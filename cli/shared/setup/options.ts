// The command-line options that the commands for setting up a stack share, such as `kubeadm-ha init` and `adopt`.
import { Option, type Command } from "commander";

import { Overrides } from "./overrides";

/** The options of the commands that log in to hosts without a stack file. {@link withLoginOptions} describes each of them. */
export interface LoginOptions {
  readonly sshKey?: string;
  readonly sshAgent?: boolean;
  readonly jump?: string;
}

/** The options of the commands that write a stack file. Each command adds `--stack` and `--yes` itself. */
export interface SetupOptions extends LoginOptions {
  readonly stack?: string;
  readonly settings?: readonly string[];
  readonly set?: readonly string[];
  readonly secretsProvider: string;
  readonly yes?: boolean;
}

/** The name that a new stack gets unless the user chooses another. */
export const proposedStack = "prod";

/** Adds the options that say how to log in to the hosts by SSH. */
export function withLoginOptions(command: Command): Command {
  return command
    .option(
      "--ssh-key <file>",
      "the private key, which goes into Pulumi's state (default: the agent, or else the first key of ssh that works)",
    )
    .addOption(new Option("--ssh-agent", "use the keys of the SSH agent").conflicts("sshKey"))
    .option("--jump <host>", "the jump host, as [USER@]ADDRESS[:PORT] (default: ssh's ProxyJump)");
}

/** Adds the options for the login, for further settings and for the stack's secrets. */
export function withSetupOptions(command: Command): Command {
  return withLoginOptions(command)
    .option("--settings <file>", "add the settings of a YAML file; can be repeated", repeated)
    .option(
      "--set <path=value>",
      "add a setting with a YAML value, such as 'workers[0].zone=a'; can be repeated",
      repeated,
    )
    .option("--secrets-provider <provider>", "as for `pulumi stack init`", "passphrase");
}

/** commander calls this for each use of a repeatable option, with the values so far. The option's result is the list of all values. */
export function repeated(value: string, earlier: readonly string[] = []): string[] {
  return [...earlier, value];
}

/**
 * Turns the options into `Overrides`: the settings that the user wants in the new stack file, in place of what the command proposes.
 * `--ssh-key` and `--ssh-agent` are added last, so they win over `--settings` and `--set`.
 *
 * @throws Failure if a setting cannot be read or is not allowed.
 */
export function overridesOf({ settings, set, sshKey, sshAgent }: Partial<SetupOptions>): Overrides {
  const overrides = new Overrides(settings, set);
  if (sshKey !== undefined) overrides.set("ssh", { privateKeyFile: sshKey, agent: false });
  if (sshAgent === true) overrides.set("ssh.agent", true);
  return overrides;
}
