import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

import { ownOutput } from "../programs/ownOutput";

/** What the Command of an installed step has printed itself. */
export function outputOf(step: remote.Command): pulumi.Output<string> {
  return step.stdout.apply(ownOutput);
}

/** The id that a host's join has printed: `-` where it has never run, on a host in maintenance. */
export function joinedAs(join: remote.Command): pulumi.Output<string> {
  return outputOf(join).apply((id) => id.trimEnd() || "-");
}
