import { steps, type Step } from "./steps";

/** Besides each host, the cluster and the add-ons are the parts whose steps can run once more. No host's name has a space. */
export const clusterPart = "the cluster";
/** See {@link clusterPart}. */
export const addonsPart = "the add-ons";

/**
 * The parameters with which a Command of a run begins. `BASELINE` makes the step write its baseline. Being an input, it also runs the steps
 * once more that ran before there were baselines: taking the files as they are would make earlier manual changes the baseline.
 * `REPEATED` makes the step run once more after a run that did not finish, and is left out if that never was necessary.
 *
 * @param repeats see `RunRecord.repeats`.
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
