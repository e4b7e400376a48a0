// Reads the standard output of steps, for the parameters of later steps.
import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

import { ownOutput } from "../programs/ownOutput";
import { asWord } from "../text/records";

/** Returns what a step has printed, without the lines that the login user's shell may have printed before. */
export function outputOf(step: remote.Command): pulumi.Output<string> {
  return step.stdout.apply(ownOutput);
}

/**
 * Returns the id that a join has printed: a Node's UID, or an etcd member's id. It is `-` if the join has never run, because the host is in
 * maintenance. The id becomes a column in lists that control plane nodes get, so it is made one word, whatever a worker has printed.
 */
export function printedIdOf(join: remote.Command): pulumi.Output<string> {
  return outputOf(join).apply((id) => asWord(id.trimEnd()) || "-");
}
