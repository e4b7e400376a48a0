// The command-line options of commands that take nodes out of service one after the other, such as `kubeadm-ha maintenance`.
import type { Command } from "commander";

import type { TurnRules } from "../../../components/render/turns/rules";
import { Failure } from "../../../config/common/failure";
import { namespacedName } from "../../../config/schema/rollout";

/** The options that let a command go on even if it interrupts applications. */
export interface TurnOptions {
  readonly mayInterrupt?: readonly string[];
  readonly emergency?: true;
}

/** Adds {@link TurnOptions} to a command that takes nodes out of service. */
export function withTurnOptions(command: Command): Command {
  return command
    .option(
      "--may-interrupt <namespace/name,...>",
      "applications that may lose their last Ready pod; the command does not wait for them either",
      parseApplications,
    )
    .option(
      "--emergency",
      "go on whatever becomes of the applications: wait for nothing, and run none of your commands",
    );
}

/** What {@link withDryRunOptions} adds to a command's options. */
export interface DryRunOptions {
  readonly dryRun?: true;
  readonly json?: true;
}

/** Adds `--dry-run`, with `help` as its description, and `--json`, which is refused without it. */
export function withDryRunOptions(command: Command, help: string): Command {
  return command
    .option("--dry-run", help)
    .option("--json", "with --dry-run: print it as JSON")
    .hook("preAction", () => {
      const { json, dryRun } = command.opts<DryRunOptions>();
      if (json && !dryRun) throw new Failure("--json only prints a dry run", "add --dry-run");
    });
}

/** Parses one value of `--may-interrupt`. The option can be repeated, and commander passes the names so far as `earlier`. */
function parseApplications(text: string, earlier: readonly string[] = []): string[] {
  const names = text.split(",");
  if (names.every((name) => namespacedName.safeParse(name).success)) return [...earlier, ...names];
  throw new Failure(`--may-interrupt ${text}: must be a namespace and a name`, {
    fix: "write it like default/shop,db/postgres",
  });
}

/** Adds `--may-interrupt` and `--emergency` to the stack file's rules for taking a node out of service. */
export function withOverrides(rules: TurnRules, options: TurnOptions): TurnRules {
  const names = [...(rules.mayInterrupt ?? []), ...(options.mayInterrupt ?? [])];
  return {
    ...rules,
    mayInterrupt: names.length === 0 ? undefined : names,
    emergency: options.emergency ?? rules.emergency,
  };
}
