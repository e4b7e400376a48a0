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
