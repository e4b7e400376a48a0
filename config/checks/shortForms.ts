import type { Tree } from "../common/tree";
import { withTaintObjects } from "../schema/kubectlTaints";
import { withEmptySections } from "./emptySections";

/** Writes out a stack file's short forms for the schema: a bare `workers:`, and taints such as `dedicated=database:NoSchedule`. */
export function expandShortForms(settings: Tree): Tree {
  return withTaintObjects(withEmptySections(settings));
}
