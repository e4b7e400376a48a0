import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

import { ownOutput } from "../programs/ownOutput";
import { asWord } from "../text/records";

/** What the Command of an installed step has printed itself. */
export function outputOf(step: remote.Command): pulumi.Output<string> {
  return step.stdout.apply(ownOutput);
}

/**
 * The id that a host's join has printed: `-` where it has never run, on a host in maintenance. It becomes a column in the lists that control
 * plane nodes get, so whatever a worker prints, it stays one word.
 */
export function joinedAs(join: remote.Command): pulumi.Output<string> {
  return outputOf(join).apply((id) => asWord(id.trimEnd()) || "-");
}
