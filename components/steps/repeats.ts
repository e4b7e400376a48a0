// Pulumi only runs a step again when its input changes. This file adds the parameters that force that: for a part of the cluster that a
// failed run may have left half changed, and for a step that has not written its baseline yet.
import { steps, type Step } from "./steps";

/** A part whose steps can be repeated is a host, the cluster or the add-ons. No host's name has a space, so these names cannot collide. */
export const clusterPart = "the cluster";
/** The name of the part that consists of all add-ons. */
export const addonsPart = "the add-ons";

/**
 * Returns the parameters that precede a Command's own.
 *
 * - `BASELINE` makes the step record what it has put on the host, for `kubeadm-ha drift`. As a new input, it also repeats steps that ran
 *   before there were baselines. Recording their files as they are would make earlier manual changes the baseline.
 * - `REPEATED` makes the step run again after a run that did not finish. It is left out if that has never been necessary.
 *
 * @param repeats the number of each part's last repetition: see `RunRecord.repeats`.
 */
export function runParameters(
  step: Step,
  host: string,
  repeats: Readonly<Record<string, number>> = {},
): Record<string, string> {
  const { hasBaseline, isRepeatedWith, resources = [] } = steps[step];
  const parameters: Record<string, string> = {};
  if (hasBaseline) parameters["BASELINE"] = resources[0] ?? step;
  const part = hasBaseline || isRepeatedWith === "its host" ? host : isRepeatedWith;
  if (part !== undefined && Object.hasOwn(repeats, part)) {
    parameters["REPEATED"] = String(repeats[part]);
  }
  return parameters;
}
