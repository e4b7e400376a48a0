// `kubeadm-ha volumes` moves local volumes, which are directories on one node, to another node or path. This file reads their
// PersistentVolumes, decides which can be moved, and builds the new PersistentVolume. "The provisioner" is local-path-provisioner.
import { posix } from "node:path";

import { localPathProvisioner } from "../../../config/constants/builtInAddons";
import { volumesDirectoryOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";

const hostnameLabel = "kubernetes.io/hostname";

/** The annotation in which the provisioner names a volume's node. */
const nodeAnnotation = "local.path.provisioner/selected-node";

interface NodeSelectorTerm {
  readonly matchExpressions?: readonly {
    readonly key: string;
    readonly operator: string;
    readonly values?: readonly string[];
  }[];
}

/** The fields of a PersistentVolume that a move reads. A move keeps all other fields as they are. */
export interface PersistentVolume {
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly metadata: {
    readonly name: string;
    readonly labels?: Readonly<Record<string, string>> | undefined;
    readonly annotations?: Readonly<Record<string, string>> | undefined;
    readonly finalizers?: readonly string[] | undefined;
  };
  readonly spec: {
    readonly claimRef?: { readonly namespace: string; readonly name: string; readonly uid: string };
    readonly persistentVolumeReclaimPolicy?: string;
    readonly local?: { readonly path: string };
    readonly hostPath?: { readonly path: string };
    readonly nodeAffinity?: {
      readonly required?: { readonly nodeSelectorTerms: readonly NodeSelectorTerm[] };
    };
  };
}

/** A volume that is bound to a PersistentVolumeClaim, and that only one node can use. */
export interface LocalVolume {
  /** The PersistentVolumeClaim, as `namespace/name`. */
  readonly claim: string;
  readonly node: string;
  /** The volume's directory on that node. The path is empty for a volume of a CSI driver. */
  readonly path: string;
  readonly object: PersistentVolume;
}

/** Reads a PersistentVolume; `undefined` if it has no claim, or if its node affinity names anything but one host. */
export function localVolumeOf(object: PersistentVolume): LocalVolume | undefined {
  const { claimRef, local, hostPath, nodeAffinity } = object.spec;
  const terms = nodeAffinity?.required?.nodeSelectorTerms ?? [];
  const onHosts = terms[0]?.matchExpressions?.find(
    ({ key, operator }) => key === hostnameLabel && operator === "In",
  );
  const [node, ...otherNodes] = onHosts?.values ?? [];
  const allowsOtherNodes = terms.length > 1 || otherNodes.length > 0;
  if (claimRef === undefined || node === undefined || allowsOtherNodes) return undefined;
  const path = (local ?? hostPath)?.path ?? "";
  return { claim: `${claimRef.namespace}/${claimRef.name}`, node, path, object };
}

/** Why a volume cannot be moved safely; `undefined` if it can. */
export function whyUnmovable({ object, path }: LocalVolume): string | undefined {
  const { metadata, spec } = object;
  if (spec.hostPath !== undefined)
    return "its volume has the type hostPath, so a pod could start on an empty directory during the move";
  if (metadata.annotations?.["pv.kubernetes.io/provisioned-by"] !== localPathProvisioner)
    return "local-path-provisioner has not created its volume, so kubeadm-ha does not know where another node would keep the data";
  // Root will rename and delete this directory, so it must have the provisioner's usual form, such as /srv/volumes/pvc-1f2e_shop_data.
  const isPlainSubdirectory = /^(\/\w[\w.-]*){2,}$/.test(path);
  const isNamedAfterVolume =
    /^pvc-[0-9a-f-]+$/.test(metadata.name) && posix.basename(path).startsWith(`${metadata.name}_`);
  if (isPlainSubdirectory && isNamedAfterVolume) return undefined;
  return `its directory ${path} does not have the name that the provisioner usually gives`;
}

/** Returns a volume's path after a move. It is in the directory of the setting `localStorage`. Without that setting, the path stays. */
export function targetPathOf(spec: Spec, { path }: LocalVolume): string {
  return posix.join(volumesDirectoryOf(spec) ?? posix.dirname(path), posix.basename(path));
}

/** Returns the PersistentVolume to create for the same claim on another node or path, without the fields that the API server sets. */
export function volumeAt(object: PersistentVolume, node: string, path: string): PersistentVolume {
  const { name, labels, annotations, finalizers } = object.metadata;
  const { namespace = "", name: claim = "", uid = "" } = object.spec.claimRef ?? {};
  const claimRef = { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace, name: claim, uid };
  const onNode = { matchExpressions: [{ key: hostnameLabel, operator: "In", values: [node] }] };
  return {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name, labels, annotations: { ...annotations, [nodeAnnotation]: node }, finalizers },
    spec: {
      ...object.spec,
      claimRef,
      local: { ...object.spec.local, path },
      nodeAffinity: { required: { nodeSelectorTerms: [onNode] } },
    },
  };
}
