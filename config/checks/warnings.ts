import { weakenedControls } from "../presets/weakenedControls";
import type { NamedSpec } from "../schema/spec";
import { parseSecretFiles } from "../sources/controlPlaneFiles";
import { etcdAccessWarnings } from "../sources/etcdAccess";
import { ownKeysWarnings } from "../sources/ownKeys";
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
export function warningsOf(file: StackFile, spec: NamedSpec): string[] {
  const ofLayout = file.text === undefined ? [] : layoutWarnings(file.text);
  // These warnings are about settings that undo a part of the hardened profile. Files that are still encrypted count as absent.
  const isUnread = file.unreadSecrets?.includes("secretFiles") === true;
  const weakened = weakenedControls(spec, isUnread ? {} : parseSecretFiles(file.secretFiles));
  return [
    ...ofLayout,
    ...tagWarnings(file.tags),
    ...invisibleWarnings(file.values),
    ...hookWarnings(spec),
    ...sizeWarnings(file),
    ...adviceOf(spec),
    // The rules take the input with its list of hosts, which `spec` lacks, so the input is read again.
    ...(spec.network.allowConflicts === true
      ? conflictWarnings(validPartOf(expandShortForms(file.values)))
      : []),
    ...addonWarnings(spec),
    ...registryAdvice(spec),
    ...weakened,
    ...ownKeysWarnings(file),
    ...(spec.etcd.topology === "existing" ? etcdAccessWarnings(file) : []),
  ];
}
