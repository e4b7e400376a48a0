// Keeps an older kubeadm-ha from working on a state that a newer release has written. The CLI checks that too, so this file must not load
// Pulumi's library.
//
// Releases up to 0.9.0 have no such check. If one runs on a newer state, Pulumi drops the outputs that it does not know, such as the list
// of machines (the component `settings`) and the record of the keys (the component `pki`). The steps and the generated keys stay in the
// state, so a later run rebuilds both from them. After a rotation or an extension of keys, resources/pki/keyRecord.ts refuses the run
// instead: the state may then have several generations of a key, and no copy of a key that the user has given.
import { failureText } from "../../config/common/failure";

/**
 * The format of what this release stores in Pulumi's state and on hosts. Raise it when the release before would misread, drop or
 * overwrite something (docs/develop/architecture.md#stored-formats).
 */
export const storedFormat = 18;

/**
 * The type of the resource whose output `format` is the state's format. Later releases must keep both names, or this release cannot refuse.
 */
export const formatType = "kubeadm-ha:index:Format";

/** The fields of a resource in a state that are the same in all formats. */
export interface StoredResource {
  readonly type: string;
  readonly outputs?: Readonly<Record<string, unknown>> | undefined;
}

/** Returns the refusal of a state that a later release has written; `undefined` if this release can use the state. */
export function newerStateRefusal(resources: readonly StoredResource[]): string | undefined {
  const formats = resources.flatMap(({ type, outputs }) =>
    type === formatType && typeof outputs?.["format"] === "number" ? outputs["format"] : [],
  );
  // Without such a resource, the maximum is -Infinity, and the state passes.
  const newest = Math.max(...formats);
  if (newest <= storedFormat) return undefined;
  return failureText(
    `A newer kubeadm-ha has written the stack's state: it has format ${newest}, and this version only knows format ${storedFormat}; nothing was changed`,
    "install the version that has last run on this stack, or a later one (kubeadm-ha/docs/operate/updating.md#older-versions)",
  );
}
