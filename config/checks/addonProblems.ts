import { isDeepStrictEqual } from "node:util";

import type { Problem } from "../common/problem";
import { addonsOf, objectsOf } from "../sources/addons";
import { hasSecretData, readManifest, type ManifestObject } from "../sources/manifest";
import { whyUnreadable } from "../sources/readLocalFile";
import type { Settings } from "./rules/rule";

/** The most messages for one add-on. A file that is no manifest at all would otherwise get a message for each of its documents. */
const maxFaultsShown = 5;

/** Checks the manifests in the stack file's `addons`, and names the file and the line of each problem. Charts are checked elsewhere. */
export function addonProblems({ addons }: Settings<"addons">): Problem[] {
  // This map has the first appearance of each object in any add-on. An object may appear again, but only with the same contents.
  const firstAppearances = new Map<
    string,
    { readonly place: string; readonly object: ManifestObject }
  >();
  // `addonsOf` keeps the entries' order and reads their files, so `addons[index]` is the entry that `addon` comes from.
  return addonsOf({ addons }).flatMap((addon, index) => {
    if (addons[index]?.chart !== undefined) return [];
    const { name, manifest } = addon;
    const file = addons[index]?.file;
    const path = `addons[${index}].${file === undefined ? "manifest" : "file"}`;
    const unreadable = file === undefined ? undefined : whyUnreadable(file);
    if (unreadable !== undefined) return [{ path, message: unreadable }];

    const placeOf = (line: number): string => `${file ?? name}, line ${line}`;
    const { objects, faults } = readManifest(manifest);
    const messages = faults.map(({ line, message }) => `${placeOf(line)}: ${message}`);
    // An empty file may come from a command that has failed, and applying it would prune all the add-on's objects.
    if (objects.length + faults.length === 0) {
      messages.push(`${file ?? name} has no objects; to remove an add-on, delete its entry`);
    }
    for (const object of objectsOf(addon, { objects, faults })) {
      const place = placeOf(object.line);
      const title = `the ${object.kind} ${object.name}`;
      const key = [object.group, object.kind, object.namespace, object.name].join("/");
      const first = firstAppearances.getOrInsert(key, { place, object });
      if (!isDeepStrictEqual(first.object.value, object.value)) {
        messages.push(`${place}: ${title} differs from that in ${first.place}; keep one of them`);
      }
    }
    // Without `file`, the manifest is written in the stack file. It is then plain text in Pulumi's state, and must contain no Secret.
    for (const object of file === undefined ? objects : []) {
      if (!hasSecretData([object])) continue;
      messages.push(
        `${placeOf(object.line)}: the ${object.kind} ${object.name} would be plain text in Pulumi's state; use \`file\``,
      );
    }
    return messages.slice(0, maxFaultsShown).map((message) => ({ path, message }));
  });
}
