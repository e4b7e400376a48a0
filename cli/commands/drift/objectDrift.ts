// The part of `kubeadm-ha drift` that finds manual changes of Kubernetes objects. A control plane node applies each manifest again as a
// dry run. An object has drifted if that would change a field, unless a controller has taken the field over.
import { networkDaemons } from "../../../components/network/daemons";
import { manifestObjects, type AppliedObject } from "../../../components/render/addons/objects";
import { failureText } from "../../../config/common/failure";
import { groupOf, isCustom, type GroupKind } from "../../../config/facts/kinds";
import { readContents } from "../../../config/sources/addonContents";
import type { AppliedManifest } from "./appliedManifests";
import { changedFields, type ChangedField } from "./changedFields";
import { objectAnswersIn, unknownSourcesIn, type ObjectAnswer, type Refusal } from "./objectAnswer";

/** A Kubernetes object. `owner` and `addon` say where its manifest comes from: the pod network, metrics-server, or a named add-on. */
export interface NamedObject extends Pick<AppliedManifest, "owner" | "addon"> {
  /** The object's name as the setting `addonsMayDelete` writes it, such as `Deployment/shop/web`. */
  readonly name: string;
}

/** An object that is not as its manifest says. */
export interface ObjectDifference extends NamedObject {
  readonly found: "missing" | "changed";
  /** The paths of the changed fields, never their values. There are none if the API refuses the manifest's values. */
  readonly fields: readonly string[];
  /** What the user must do before the repair. */
  readonly note?: string;
}

/** Fields of a manifest that other programs have taken over, which is no drift. */
export interface TakenFields extends NamedObject {
  readonly fields: readonly string[];
  /** The programs, by their names as field managers of server-side apply. */
  readonly managers: readonly string[];
}

/** The result of comparing the objects of the pod network, metrics-server and the add-ons with their manifests. */
export interface ObjectDrift {
  /** The state of the objects: `incomplete` if some or all could not be checked. */
  readonly state: "clean" | "drifted" | "incomplete" | "skipped";
  /** Why the check is incomplete or skipped, and what to do. */
  readonly reason?: string;
  /** How many objects were compared. */
  readonly compared: number;
  readonly differences: readonly ObjectDifference[];
  readonly ignored: readonly TakenFields[];
}

/** The objects' result, and the resources that `pulumi up --replace` must run again to repair the objects. */
export interface CheckedObjects {
  readonly objects: ObjectDrift;
  readonly repairs: readonly string[];
}

/**
 * Compares the objects of these manifests with the cluster. The result contains no value of any object, because values may be secret.
 *
 * @param runComparison runs the step `compare-objects` on a control plane node with this `APPLIED_MANIFESTS`, and returns its output.
 */
export async function compareObjects(
  manifests: readonly AppliedManifest[],
  runComparison: (parameter: string) => Promise<string>,
): Promise<CheckedObjects> {
  const parameter = manifests.map(({ manager, manifest, addon, namespace }) => ({
    manager,
    manifest,
    addon,
    namespace,
  }));
  const printed = manifests.length === 0 ? "" : await runComparison(JSON.stringify(parameter));
  const answers = objectAnswersIn(printed);
  const nameOf = objectNamer(manifests);
  const differences: ObjectDifference[] = [];
  const ignored: TakenFields[] = [];
  const unchecked: string[] = [];
  const repairs = new Set<string>();

  for (const answer of answers) {
    const manifest = manifests[answer.source];
    if (manifest === undefined || answer.result === "same") continue;
    const { owner, addon, manager, step } = manifest;
    const object = { name: nameOf(answer), owner, ...(addon !== undefined && { addon }) };
    const addDifference = (how: Omit<ObjectDifference, keyof NamedObject>): void => {
      differences.push({ ...object, ...how });
      repairs.add(step);
    };
    if (answer.result === "different") {
      const { drifted, takenOver, managers } = classifyFields(answer, manager);
      if (drifted.length > 0) addDifference({ found: "changed", fields: drifted });
      if (takenOver.length > 0) ignored.push({ ...object, fields: takenOver, managers });
    } else if (answer.result === "missing") {
      addDifference({ found: "missing", fields: [] });
    } else if (answer.result === "invalid") {
      // This is drift too: the API refuses to give the object its manifest's values again, as for an immutable field.
      addDifference({ found: "changed", fields: [], note: cannotBeSetBack });
    } else {
      unchecked.push(`${object.name}: ${refusals[answer.result]}`);
    }
  }

  const compared = answers.length - unchecked.length;
  // Some add-ons keep their manifest in Secrets of the cluster. If those are gone, the add-on has no answers, and is unchecked as a whole.
  // `compared` counts objects, so it is calculated before these add-ons are added to `unchecked`.
  unchecked.push(...unknownSourcesIn(printed).map((source) => lostManifestText(manifests[source])));
  const stateOfCompared = differences.length > 0 ? "drifted" : "clean";
  const state = unchecked.length > 0 ? "incomplete" : stateOfCompared;
  const reason = unchecked.length > 0 && { reason: unchecked.join("\n") };
  return { objects: { state, ...reason, compared, differences, ignored }, repairs: [...repairs] };
}

/** Splits the paths of an object's changed fields into drift, and the fields that other programs (`managers`) have taken over. */
function classifyFields(
  answer: Extract<ObjectAnswer, { result: "different" }>,
  ourManager: string,
): { drifted: string[]; takenOver: string[]; managers: string[] } {
  const changed = changedFields(answer, ourManager).filter(
    (field) => !differsByDesign(answer, field),
  );
  const takenOver = changed.filter((field) => isTakenOver(field, ourManager));
  const drifted = changed.filter((field) => !isTakenOver(field, ourManager));
  return {
    drifted: [...new Set(drifted.map(({ path }) => path))],
    takenOver: takenOver.map(({ path }) => path),
    managers: [...new Set(takenOver.flatMap((field) => field.managers))],
  };
}

function lostManifestText(source: AppliedManifest | undefined): string {
  return failureText(
    `the cluster no longer has the manifest of the add-on ${source?.addon ?? ""} in its Secrets of kube-system`,
    "run `pulumi up --replace '**Command::*-apply-manifests'`, which also undoes all manual changes of the add-ons' objects",
  );
}

const cannotBeSetBack =
  "the API refuses to revert it, for example because a field is immutable: delete the object if it holds no data that you need, or change its manifest";

const dryRunAdvice =
  "`kubectl apply --server-side --force-conflicts --dry-run=server` with its manifest shows the API's answer";

/** Why an object could not be checked, by the way in which its dry run has failed. */
const refusals: Readonly<Record<Exclude<Refusal, "invalid">, string>> = {
  webhook: failureText(
    "a webhook does not answer",
    "see why its pod does not run (`kubectl get pods -A`), then try again",
  ),
  denied: failureText("an admission policy or a webhook denies the dry run", dryRunAdvice),
  failed: failureText("the API does not answer for it", `try again; ${dryRunAdvice}`),
};

/** Whether only other programs have set the field. kubectl and Helm do not count as such, because a person has run them. */
function isTakenOver({ managers }: ChangedField, ourManager: string): boolean {
  // kubectl has several managers, such as `kubectl-edit`.
  const isPerson = (manager: string): boolean =>
    manager.startsWith("kubectl") || manager === "helm";
  return managers.length > 0 && !managers.includes(ourManager) && !managers.some(isPerson);
}

/** Whether the field also differs in a cluster that nobody has touched. */
function differsByDesign(answer: ObjectAnswer, { path, isOmittedZero }: ChangedField): boolean {
  if (isOmittedZero && isCustom(groupKindOf(answer))) return true;
  // Our step `addons`, which installs the pod network, raises `maxUnavailable` of that network's DaemonSet if a node is down.
  return (
    path === "spec.updateStrategy.rollingUpdate.maxUnavailable" &&
    answer.kind === "DaemonSet" &&
    networkDaemons.some(
      ({ daemonSet: { namespace, name } }) =>
        namespace === answer.namespace && name === answer.name,
    )
  );
}

/**
 * Returns a function that names an object as KIND/NAMESPACE/NAME, or as KIND/NAME if the object is cluster-scoped. An answer has a
 * namespace even for a cluster-scoped object, so the function looks the kind up in the manifests.
 */
function objectNamer(manifests: readonly AppliedManifest[]): (answer: ObjectAnswer) => string {
  let objectsOfManifests: readonly AppliedObject[] | undefined;
  return (answer) => {
    // The manifests are not parsed until a name is needed, because large ones take seconds, and most clusters have no drifted object.
    // `manifestObjects` expects add-ons, whose names do not matter here.
    objectsOfManifests ??= manifestObjects(
      manifests.map(({ manifest = "", objects }) => ({
        name: "",
        objects: objects ?? readContents({ name: "", manifest }).objects,
      })),
    );
    const { kind, group } = groupKindOf(answer);
    const hasNoNamespace = objectsOfManifests.some(
      (object) => object.kind === kind && object.group === group && object.namespace === "",
    );
    return [
      isCustom({ kind, group }) ? `${kind}.${group}` : kind,
      ...(hasNoNamespace ? [] : [answer.namespace]),
      answer.name,
    ].join("/");
  };
}

function groupKindOf({ kind, apiVersion }: ObjectAnswer): GroupKind {
  return { kind, group: groupOf(apiVersion) };
}
