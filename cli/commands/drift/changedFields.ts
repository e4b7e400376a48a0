// `kubeadm-ha drift` applies a manifest again as a server-side dry run. This file lists the fields that the dry run has changed.
//
// The API server notes in `metadata.managedFields` which program (field manager) has set which field. Each manager's fields are a tree.
// Its keys are `f:NAME` for a field, `k:KEYS` for the entry of a list that has these keys, `v:VALUE` for a member of a set, and `.` for
// the node itself: `{ "f:spec": { "f:ports": { 'k:{"port":80}': { ".": {}, "f:name": {} } } } }`.
import { isDeepStrictEqual } from "node:util";

import { isTree, valueAt, type Tree } from "../../../config/common/tree";
import type { DryRun } from "./objectAnswer";

/** A field of a manifest that has another value in the cluster, or none. */
export interface ChangedField {
  /**
   * A path such as `spec.template.spec.containers[0].image`. An entry of a list is named by its position in the cluster. Its key, such as
   * a port, is not used, because any value may be secret. For an entry that the cluster lacks, the path ends at the list.
   */
  readonly path: string;
  /** The field managers that have set the field's present value; none if the field was removed. */
  readonly managers: readonly string[];
  /**
   * Whether the cluster lacks the field, and the manifest gives it only `false`, `0` or empty values. That need not be drift: a controller
   * that writes a custom resource back often leaves such fields out.
   */
  readonly isOmittedZero: boolean;
}

interface ManagedFields {
  readonly manager: string;
  readonly operation: string;
  readonly fieldsV1?: Tree;
}

/**
 * Compares the object in the cluster (`live`) with the result of the dry run (`applied`), and returns the fields that differ. Only fields
 * that the manifest sets count, because controllers may change the other fields at any time.
 *
 * @param manager the field manager of the dry run.
 */
export function changedFields({ live, applied }: DryRun, manager: string): ChangedField[] {
  // `visit` walks the manager's tree together with both objects. All its arguments describe the same place:
  // - `fields` is the branch of the tree there, and `keys` are the keys that lead to it, such as ["f:spec", "f:replicas"];
  // - `path` is the place as the user sees it, such as ".spec.replicas";
  // - `found` is the value in the cluster, and `wanted` the value after the dry run.
  const visit = (
    fields: Tree,
    keys: readonly string[],
    path: string,
    found: unknown,
    wanted: unknown,
  ): ChangedField[] => {
    if (isDeepStrictEqual(found, wanted)) return [];
    const childKeys = Object.keys(fields).filter((key) => key !== ".");
    // A leaf is reported as a changed field, and so is a whole branch that the cluster lacks.
    if (childKeys.length === 0 || found === undefined) {
      const managers = managersOfField(live, keys);
      const isOmittedZero = found === undefined && isZero(wanted);
      return [{ path: path.replace(/^\./, ""), managers, isOmittedZero }];
    }
    return childKeys.flatMap((key) => {
      // An entry of a list may have different positions in the two objects.
      const placeInCluster = propertyOrIndexOf(found, key);
      const placeInDryRun = propertyOrIndexOf(wanted, key);
      return visit(
        fields[key] as Tree,
        [...keys, key],
        path + pathSuffixOf(placeInCluster),
        childOf(found, placeInCluster),
        childOf(wanted, placeInDryRun),
      );
    });
  };
  const fields = manifestFieldsOf(applied, manager);
  return Object.keys(fields).length === 0 ? [] : visit(fields, [], "", live, applied);
}

/** Returns the tree of the fields that the manifest sets, without the object's status. */
function manifestFieldsOf(applied: Tree, manager: string): Tree {
  const managersEntry = managedFieldsOf(applied).find(
    (entry) => entry.manager === manager && entry.operation === "Apply",
  );
  const fields: Record<string, unknown> = { ...managersEntry?.fieldsV1 };
  delete fields["f:status"];
  // The API stores a Secret's `stringData` in `data`, so those fields must be compared under `data`.
  if (applied["kind"] === "Secret" && isTree(fields["f:stringData"]))
    fields["f:data"] = { ...(fields["f:data"] as Tree | undefined), ...fields["f:stringData"] };
  return fields;
}

/** Returns the managers whose trees have a field. @param keys the way to the field, such as `["f:spec", "f:replicas"]`. */
function managersOfField(object: Tree, keys: readonly string[]): string[] {
  return managedFieldsOf(object)
    .filter(({ fieldsV1 }) => keys.reduce<unknown>(childOf, fieldsV1) !== undefined)
    .map(({ manager }) => manager);
}

function managedFieldsOf(object: Tree): readonly ManagedFields[] {
  return (valueAt(object, "metadata.managedFields") ?? []) as readonly ManagedFields[];
}

/** Translates a key of a manager's tree into a place in `value`: a property's name, or a list's index. It is -1 for a missing entry. */
function propertyOrIndexOf(value: unknown, key: string): string | number {
  if (key.startsWith("f:")) return key.slice(2);
  const sought: unknown = JSON.parse(key.slice(2));
  if (!Array.isArray(value)) return -1;
  // A `v:` key has the whole entry. A `k:` key has only the fields that identify the entry.
  if (!key.startsWith("k:")) return value.findIndex((entry) => isDeepStrictEqual(entry, sought));
  const soughtKeys = Object.entries(sought as Tree);
  return value.findIndex((entry) =>
    soughtKeys.every(([name, keyValue]) => childOf(entry, name) === keyValue),
  );
}

function childOf(value: unknown, place: string | number): unknown {
  const isThere = typeof value === "object" && value !== null && Object.hasOwn(value, place);
  return isThere ? (value as Tree)[place] : undefined;
}

/** Returns what a place adds to a path: `.name`, `[0]` or `["example.com/key"]`, and nothing for an entry that the cluster lacks. */
function pathSuffixOf(place: string | number): string {
  if (place === -1) return "";
  return typeof place === "string" && /^[\w-]+$/.test(place)
    ? `.${place}`
    : `[${JSON.stringify(place)}]`;
}

function isZero(value: unknown): boolean {
  return typeof value === "object" && value !== null ? Object.values(value).every(isZero) : !value;
}
