// The command-line options that the commands for setting up a stack share, such as `kubeadm-ha init` and `adopt`.
import { Option, type Command } from "commander";

import { Overrides } from "./overrides";

/** The options of the commands that log in to hosts without a stack file. Their help describes them. */
export interface LoginOptions {
  readonly sshKey?: string;
  readonly sshAgent?: boolean;
  readonly jump?: string;
}

/** The options of the commands that write a stack file. */
export interface SetupOptions extends LoginOptions {
  readonly stack?: string;
  readonly settings?: readonly string[];
  readonly set?: readonly string[];
  readonly secretsProvider: string;
  readonly yes?: boolean;
}

/** The name that is proposed for a new stack. */
export const proposedStack = "prod";

/** Adds the options for the login. */
export function withLoginOptions(command: Command): Command {
  return command
    .option(
      "--ssh-key <file>",
      "the private key (default: the first that ssh finds and that works)",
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

/** Collects the values of an option that can be repeated. */
export function repeated(value: string, earlier: readonly string[] = []): string[] {
  return [...earlier, value];
}

/** Collects the settings that the options stand for. @throws Failure if a setting cannot be read or is not allowed. */
export function overridesOf({ settings, set, sshKey, sshAgent }: Partial<SetupOptions>): Overrides {
  const overrides = new Overrides(settings, set);
  if (sshKey !== undefined) overrides.set("ssh", { privateKeyFile: sshKey, agent: false });
  if (sshAgent === true) overrides.set("ssh.agent", true);
  return overrides;
}
