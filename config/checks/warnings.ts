import type { Objection } from "../common/failure";
import { weakenedControls } from "../presets/weakenedControls";
import type { NamedSpec } from "../schema/spec";
import { parseSecretFiles } from "../sources/controlPlaneFiles";
import { etcdAccessWarnings } from "../sources/etcdAccess";
import type { StackFile } from "../sources/stackFile";
import { addonWarnings } from "./addonWarnings";
import { adviceOf } from "./advice";
import { invisibleWarnings } from "./invisibleProblems";
import { layoutWarnings } from "./layoutProblems";
import { registryAdvice } from "./registryAdvice";
import { conflictWarnings } from "./rules/all";
import { hookWarnings } from "./rules/hooks";
import { expandShortForms } from "./shortForms";
import { sizeWarnings } from "./sizeProblems";
import { tagWarnings } from "./tagProblems";
import { validPartOf } from "./validPart";

/** Collects all warnings about a valid stack file, each with its fix. */
export function warningsOf(file: StackFile, spec: NamedSpec): Objection[] {
  const layout = file.text === undefined ? [] : layoutWarnings(file.text);
  // Files that are still encrypted count as absent.
  const isUnread = file.unreadSecrets?.includes("secretFiles") === true;
  const weakened = weakenedControls(spec, isUnread ? {} : parseSecretFiles(file.secretFiles));
  return [
    ...layout,
    ...tagWarnings(file.tags),
    ...invisibleWarnings(file.values),
    ...hookWarnings(spec),
    ...sizeWarnings(file),
    ...adviceOf(spec),
    // `allowConflicts` turns the errors about conflicting networks into warnings. Their checks need the list of all hosts that
    // `validPartOf` adds to the file's values, and that `spec` lacks.
    ...(spec.network.allowConflicts === true
      ? conflictWarnings(validPartOf(expandShortForms(file.values)))
      : []),
    ...addonWarnings(spec),
    ...registryAdvice(spec),
    ...weakened,
    ...(spec.etcd.topology === "existing" ? etcdAccessWarnings(file) : []),
  ];
}
