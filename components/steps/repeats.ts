// Pulumi only runs a step again when its input changes. This file adds two parameters to the input, each of which forces such a repeat.
import { steps, type Step } from "./steps";

/** The part that stands for the whole cluster. A host's part is the host's name, which has no space, and so cannot collide with this. */
export const clusterPart = "the cluster";
/** The part that stands for all add-ons. */
export const addonsPart = "the add-ons";

/**
 * Returns the parameters that force a repeat. They precede the step's own parameters in its input.
 *
 * - `BASELINE` makes the step record what it has put on the host, for `kubeadm-ha drift`. A step that ran before there were baselines
 *   runs again, because recording its files without a repeat would make earlier manual changes the baseline.
 * - `REPEATED` makes the step run again if an unfinished run may have left its part half changed. It is left out until that happens.
 *
 * @param repeats for each part that had to be repeated, a number that changes with each repetition, such as `{ cp1: 2 }`.
 */
export function runParameters(
  step: Step,
  host: string,
  repeats: Readonly<Record<string, number>> = {},
): Record<string, string> {
  const { hasBaseline, isRepeatedWith, resources = [] } = steps[step];
  const parameters: Record<string, string> = {};
  if (hasBaseline) parameters["BASELINE"] = resources[0] ?? step;
  const isRepeatedWithHost = hasBaseline === true || isRepeatedWith === "its host";
  // The other values of `isRepeatedWith` are `clusterPart` and `addonsPart`.
  const part = isRepeatedWithHost ? host : isRepeatedWith;
  if (part !== undefined && Object.hasOwn(repeats, part)) {
    parameters["REPEATED"] = String(repeats[part]);
  }
  return parameters;
}
