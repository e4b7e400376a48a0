import type { Tree } from "../common/tree";
import { withTaintObjects } from "../schema/kubectlTaints";
import { withEmptySections } from "./emptySections";

/** The settings as the schema expects them: empty sections and taints in kubectl's form are written out. */
export function expandShortForms(settings: Tree): Tree {
  return withTaintObjects(withEmptySections(settings));
}
