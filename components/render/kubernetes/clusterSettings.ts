import { effectiveSettings } from "../../../config/presets/effectiveSettings";
import type { NamedSpec } from "../../../config/schema/spec";
import { kubeadmCluster, type KubeadmCluster } from "./kubeadmCluster";

/** What the builders of parameters work from, for the steps and for the plan alike. */
export interface ClusterSettings {
  /** The settings of the stack file, without those of the profile and the failover. */
  readonly spec: NamedSpec;
  /** The settings, with those of the profile and the failover. */
  readonly effective: NamedSpec;
  /** What all kubeadm configurations of this cluster share. */
  readonly kubeadm: KubeadmCluster;
}

/** Adds the profile's settings and kubeadm's. @param encryptsSecrets see the function of that name. */
export function clusterSettings(spec: NamedSpec, encryptsSecrets: boolean): ClusterSettings {
  const effective = effectiveSettings(spec);
  return { spec, effective, kubeadm: { ...kubeadmCluster(effective), encryptsSecrets } };
}
