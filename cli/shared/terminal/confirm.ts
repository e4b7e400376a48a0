// The yes/no question that a command asks before it drains, reboots or restarts something, or does what cannot be undone.
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";

import { Option } from "commander";

import { Failure } from "../../../config/common/failure";
import { endpointText } from "../../../config/facts/topology";
import type { NamedSpec } from "../../../config/schema/spec";

/** Where the user reads and types. */
export interface Terminal {
  readonly input: Readable & { readonly isTTY?: boolean };
  readonly output: Writable;
}

/** What {@link yesOption} adds to a command's options. */
export interface YesOption {
  readonly yes?: boolean | undefined;
}

/** What a command asks. */
export interface Confirmation extends YesOption {
  /** The cluster to name above the question: the stack's settings, or a ready-made text if the cluster has no stack. */
  readonly cluster: NamedSpec | string;
  readonly question: string;
}

/** The option that answers the question of {@link confirm}. */
export function yesOption(help = "do not ask; needed without a terminal"): Option {
  return new Option("-y, --yes", help);
}

/**
 * Names the cluster and asks, unless the user has given `--yes`.
 *
 * @throws Failure unless the answer is yes, and also if there is no terminal.
 */
export async function confirm(
  { cluster, question, yes }: Confirmation,
  { input, output }: Terminal = { input: process.stdin, output: process.stderr },
): Promise<void> {
  if (yes === true) return;
  if (input.isTTY !== true)
    throw new Failure("there is no terminal to ask on; nothing was changed", "add --yes");
  const name =
    typeof cluster === "string" ? cluster : `${cluster.name}, https://${endpointText(cluster)}`;
  output.write(`cluster: ${name}\n${question} [y/N] `);
  const lines = createInterface({ input, terminal: false });
  const answer = await new Promise<string>((resolve) => {
    lines.once("line", resolve).once("close", () => resolve(""));
  });
  lines.close();
  if (!/^y(es)?$/i.test(answer.trim())) throw new Failure("not confirmed; nothing was changed");
}
