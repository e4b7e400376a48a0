// Pulumi only runs a step again when its input changes. This file adds the parameters that force that: for a part of the cluster that a
// failed run may have left half changed, and for a step that has not written its baseline yet.
import { steps, type Step } from "./steps";

/** A part whose steps can be repeated is a host, the cluster or the add-ons. No host's name has a space, so these names cannot collide. */
export const clusterPart = "the cluster";
/** The name of the part that consists of all add-ons. */
export const addonsPart = "the add-ons";

/**
 * Returns these two parameters, which precede the step's own parameters in its input.
 *
 * - `BASELINE` makes the step record what it has put on the host, for `kubeadm-ha drift`. As a new input, it also repeats steps that ran
 *   before there were baselines. That is wanted: recording their files without a repeat would make earlier manual changes the baseline.
 * - `REPEATED` makes the step run again after a run that did not finish. It is left out if that has never been necessary.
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
  // A step with a baseline is always repeated with its host. Otherwise `isRepeatedWith` is one of the two names above, or `undefined`.
  const part = hasBaseline || isRepeatedWith === "its host" ? host : isRepeatedWith;
  if (part !== undefined && Object.hasOwn(repeats, part)) {
    parameters["REPEATED"] = String(repeats[part]);
  }
  return parameters;
}
