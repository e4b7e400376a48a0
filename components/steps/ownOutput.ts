import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

/**
 * The first line that `components/scripts/launch/run.sh` prints. It is blank, because Pulumi shows all output of a step that fails.
 * States and hosts of earlier releases have the words instead. Pulumi removes the line break if nothing follows.
 */
const beginning = /(?: \t \t\t \t|kubeadm-ha:begin)(?:\n|$)/;

/**
 * What an installed step has printed, without the lines that the login user's .bashrc may have printed before.
 *
 * @param printed standard output; `undefined` of a Command that has never run.
 */
export function ownOutput(printed = ""): string {
  return printed.split(beginning).at(-1) ?? "";
}

/** See {@link ownOutput}. */
export function outputOf(step: remote.Command): pulumi.Output<string> {
  return step.stdout.apply(ownOutput);
}

/** The id that a host's join has printed: `-` where it has never run, on a host in maintenance. */
export function joinedAs(join: remote.Command): pulumi.Output<string> {
  return outputOf(join).apply((id) => id.trimEnd() || "-");
}
