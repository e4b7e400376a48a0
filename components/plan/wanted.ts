// Describes what a stack file asks for. The plan's caller collects that as `Asked`. `wantedOf` turns it into the `Wanted` that the plan
// works with, which has two more fields: `effective` and `kubeadm`.
// The plan builds a step's parameters with the same functions as the run, so it can compare them directly with those in the state.
import type { RenderedCharts } from "../../config/charts/renderCharts";
import type { NodeSpec } from "../../config/schema/spec";
import type { StackSettings } from "../../config/settings/stackSettings";
import type { Addon } from "../../config/sources/addons";
import type { ControlPlaneFiles } from "../../config/sources/controlPlaneFiles";
import type { PreparationFiles } from "../render/hosts/preparation";
import { clusterSettings, type ClusterSettings } from "../render/kubernetes/clusterSettings";
import { shownFiles } from "../render/kubernetes/controlPlaneFiles";
import {
  controlPlaneUpdate,
  workerUpdate,
  type ControlPlaneValues,
} from "../render/kubernetes/updateParameters";
import type { NodeUpdate, StackState } from "../state/state";
import { writtenValues } from "../steps/steps";
import type { KeyChange } from "./keys/keyChange";

/** A stack file, with the local files that it names. */
export interface Asked
  extends Pick<StackSettings, "spec" | "lostHosts" | "logins">, PreparationFiles {
  /** The manifest of the pod network, if there is one. */
  readonly cniManifest: string | undefined;
  readonly addons: readonly Addon[];
  /** The rendered Helm charts. Default: none. */
  readonly charts?: RenderedCharts;
  /** Whether the file has a list of workers, which may be empty. */
  readonly listsWorkers: boolean;
  /** The secret files of control plane nodes; `undefined` if a preview does not know them. */
  readonly secretFiles: ControlPlaneFiles | undefined;
  /** The digest of an existing etcd's CAs; `undefined` with another topology, and if a preview does not know them. */
  readonly etcdCas: string | undefined;
  /** The registries' files, as `configure-registries` gets them in `FILES`; `undefined` if a preview does not know a password in them. */
  readonly registryFiles?: string | undefined;
  /** Whether the API servers encrypt Secrets with a key that the stack generates. */
  readonly encryptsSecrets: boolean;
  /** The cluster's keys before this run (`former`) and after it (`next`). */
  readonly keys: KeyChange;
  /** Whether the user has provided the cluster's CA. */
  readonly hasOwnCa: boolean;
  /** Whether the user's file of checksums for downloads covers this release of etcd. Default: true for every release. */
  readonly hasChecksums?: (release: string) => boolean;
  /** Whether a text contains a value that a preview does not know. */
  readonly isUnknown: (text: string) => boolean;
  readonly now: Date;
}

/** A stack file, with the settings that follow from it. */
export interface Wanted extends Asked, ClusterSettings {}

/** Adds the settings with the presets `profile` and `failover` filled in (`effective`), and kubeadm's cluster-wide values (`kubeadm`). */
export function wantedOf(asked: Asked): Wanted {
  return { ...asked, ...clusterSettings(asked.spec, asked.encryptsSecrets) };
}

/** Returns the parameters that a node's update will get. */
export function wantedUpdate(state: StackState, wanted: Wanted, node: NodeSpec): NodeUpdate {
  const keys = wanted.keys.next;
  if (wanted.spec.controlPlanes.some(({ name }) => name === node.name)) {
    const update = controlPlaneUpdate(
      wanted,
      node,
      keys,
      runTimeValuesOf(state, wanted, node.name),
    );
    // The state has the script's `parameters` together with `runsAgainFor`, the values whose change only makes the step run again.
    return writtenValues("update-control-plane", { ...update.parameters, ...update.runsAgainFor });
  }
  const update = workerUpdate(wanted, node, keys);
  return writtenValues("update-worker", { ...update.parameters, ...update.runsAgainFor });
}

/**
 * Returns the values of a control plane node's update that do not come from the settings. The plan is made before any resource exists, so
 * a value that only the run finds out is taken from the node's last update, and counts as unchanged.
 */
function runTimeValuesOf(
  state: StackState,
  wanted: Wanted,
  host: string,
): ControlPlaneValues<string> {
  const before = state.applied(`${host}-update`) ?? {};
  const previous = (name: keyof NodeUpdate): string => before[name] ?? "";
  return {
    clusterId: previous("CLUSTER_ID"),
    certificatesUntil: previous("CERTIFICATES_UNTIL"),
    kubeconfigUser: previous("KUBECONFIG_USER"),
    membersRemoved: previous("REMOVED"),
    restoreId: previous("RESTORED"),
    shownFiles: wantedShownFiles(state, wanted, host) ?? previous("FILES"),
    etcdCas: wanted.etcdCas ?? before.ETCD_CAS,
  };
}

/**
 * Returns the user's files for the node as a preview shows them, with a fingerprint in place of each secret file; `undefined` if they are
 * not known yet. A short secret could be guessed from a plain hash, so a fingerprint is an HMAC. The service accounts' key serves as the
 * HMAC's secret key, and is taken from the node's last step `certificates`.
 */
function wantedShownFiles(state: StackState, wanted: Wanted, host: string): string | undefined {
  const key = state.applied(`${host}-certificates`)?.SERVICE_ACCOUNT_KEY;
  if (key === undefined || wanted.secretFiles === undefined) return undefined;
  return shownFiles(wanted.effective.kubernetes.files, wanted.secretFiles, key);
}
