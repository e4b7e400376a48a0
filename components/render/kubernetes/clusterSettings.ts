import { effectiveSettings } from "../../../config/presets/effectiveSettings";
import type { NamedSpec } from "../../../config/schema/spec";
import { kubeadmCluster, type KubeadmCluster } from "./kubeadmCluster";

/** The settings from which steps' parameters are built, for the run and for the plan alike. */
export interface ClusterSettings {
  /** The settings as the stack file has them. */
  readonly spec: NamedSpec;
  /** The same settings, with the values that `profile` and `failover` add. */
  readonly effective: NamedSpec;
  /** What all kubeadm configurations of this cluster share. */
  readonly kubeadm: KubeadmCluster;
}

/** Derives these settings from a stack file. `encryptsSecrets` says whether the API servers use the generated key for Secrets. */
export function clusterSettings(spec: NamedSpec, encryptsSecrets: boolean): ClusterSettings {
  const effective = effectiveSettings(spec);
  return { spec, effective, kubeadm: { ...kubeadmCluster(effective), encryptsSecrets } };
}
