// Reads kubeadm's record (the ClusterConfiguration in the ConfigMap kubeadm-config) for `kubeadm-ha adopt`. Most settings come from the
// running manifests. This file takes the few that only the record has, and reports recorded settings that no manifest uses.
import { argumentsOf } from "../../../../config/common/extraArgs";
import { isTree, valueAt, without, type Tree } from "../../../../config/common/tree";
import { kubeadmApi, kubeadmValidityHours } from "../../../../config/constants/versions";
import { staticPods } from "../../../../config/facts/ownSettings";
import { readKubernetes } from "../../../../config/schema/fragments/fragments";
import { secondsOf } from "../../../../config/schema/fragments/scalars";
import { kubernetes as kubernetesSchema } from "../../../../config/schema/kubernetes";
import type { Spec } from "../../../../config/schema/spec";
import type { Report } from "../findings";
import { editKubeadmConfig } from "../fixes";
import type { FoundCluster } from "../foundCluster";
import { containerOf, hostMountsOf, treeAt, type StaticPod } from "./staticPod";

type Certificates = Spec["kubernetes"]["certificates"];

/** Returns the settings for `kubernetes.cluster` that no manifest shows: kubeadm's feature gates, and the algorithm of its keys. */
export function recordedSettings({ version, configuration }: FoundCluster, report: Report): Tree {
  const { featureGates, encryptionAlgorithm } = configuration;
  if (valueAt(featureGates, "RootlessControlPlane") === true) {
    const what =
      "kubeadm's feature gate RootlessControlPlane is on, and kubeadm-ha cannot give files to its users";
    report(
      "obstacle",
      what,
      `remove it with ${editKubeadmConfig}, and run \`kubeadm upgrade node\` on each control plane`,
    );
  }
  // A record without an algorithm means RSA. The stack file must say so, because our default is ECDSA, which old clients may not accept.
  const algorithm = encryptionAlgorithm ?? "RSA-2048";
  const isEcdsa = algorithm === "ECDSA-P256" || valueAt(featureGates, "PublicKeysECDSA") === true;
  const settings: Tree = {
    ...(isTree(featureGates) && Object.keys(featureGates).length > 0 && { featureGates }),
    // Only kubeadm's API v1beta4 has this key.
    ...(kubeadmApi(version) === "v1beta4" && !isEcdsa && { encryptionAlgorithm: algorithm }),
  };
  // The record may still have a feature gate that this kubeadm no longer knows. So the settings are validated like those of a stack file,
  // and each refused key is dropped.
  const { problems } = readKubernetes(kubernetesSchema.parse({ version, cluster: settings }));
  let knownSettings = settings;
  for (const { path } of problems) {
    const key = path.replace("kubernetes.cluster.", "");
    report(
      "note",
      `${key} of the ConfigMap kubeadm-config is left out, because kubeadm ${version} does not have it`,
    );
    knownSettings = without(knownSettings, key);
  }
  return knownSettings;
}

/**
 * Derives the section `kubernetes.certificates` from the recorded validity of certificates.
 *
 * @returns the complete section as `all`, and the values that differ from the defaults as `nonDefault`.
 */
export function certificateSettings(
  { version, configuration }: FoundCluster,
  report: Report,
): { readonly all: Certificates; readonly nonDefault: Tree } {
  const defaults = kubernetesSchema.parse({ version }).certificates;
  const recordedSeconds = secondsOf(configuration["certificateValidityPeriod"]);
  const hours = recordedSeconds ? recordedSeconds / 3600 : kubeadmValidityHours;
  // The recorded validity must fit the limits that the stack file's schema has for `validityHours`.
  const { minValue, maxValue } = kubernetesSchema.shape.certificates
    .unwrap()
    .shape.validityHours.unwrap();
  const validityHours = Math.min(Math.max(Math.ceil(hours), minValue ?? 0), maxValue ?? Infinity);
  if (validityHours !== Math.ceil(hours)) {
    const what = `new certificates are valid for ${validityHours} hours, instead of the ${hours} in the ConfigMap kubeadm-config`;
    report(
      "loss",
      what,
      `set kubernetes.certificates.validityHours, from ${minValue} to ${maxValue}`,
    );
  }
  // Certificates are renewed `earlyRenewalHours` before they expire. If the validity is too short for the default, a third of it is used.
  const earlyRenewalHours =
    validityHours > defaults.earlyRenewalHours
      ? defaults.earlyRenewalHours
      : Math.floor(validityHours / 3);
  const all = { validityHours, earlyRenewalHours };
  const nonDefault = Object.entries(all).filter(([key, value]) => value !== valueAt(defaults, key));
  return { all, nonDefault: Object.fromEntries(nonDefault) };
}

/** Reports recorded settings that no manifest has. kubeadm's next upgrade would switch them on, but the stack file leaves them out. */
export function reportUnusedRecord(
  { configuration }: FoundCluster,
  running: readonly StaticPod[],
  report: Report,
): void {
  for (const [component, path] of Object.entries(staticPods)) {
    const pods = running.filter((pod) => pod.component === component);
    const recorded = treeAt(configuration, path);
    const itemsOf = (key: string): readonly Tree[] => [recorded[key]].flat().filter(isTree);
    const unusedFlags = argumentsOf(recorded).filter(
      ([name, value]) => !pods.some((pod) => hasFlagValue(pod, String(name), String(value))),
    );
    const unusedVolumes = itemsOf("extraVolumes").filter(
      ({ hostPath }) => !pods.flatMap(hostMountsOf).some((mount) => mount.hostPath === hostPath),
    );
    const unusedVariables = itemsOf("extraEnvs").filter(
      ({ name }) => !pods.some((pod) => String(name) in treeAt(containerOf(pod), "env")),
    );
    const unused = [
      ...unusedFlags.map(([name]) => `--${String(name)}`),
      ...unusedVolumes.map(({ name }) => `the volume ${String(name)}`),
      ...unusedVariables.map(({ name }) => `the variable ${String(name)}`),
    ];
    if (pods.length === 0 || unused.length === 0) continue;
    report(
      "note",
      `the ConfigMap kubeadm-config gives ${component} ${[...new Set(unused)].join(", ")}, which no manifest has like that; the stack file follows the manifests`,
    );
  }
}

/** Whether a pod's flag has this value, alone or as a part of a list with commas: "b" is found in "a,b", but not in "a,bc". */
function hasFlagValue({ flags }: StaticPod, name: string, value: string): boolean {
  const values = flags.get(name.replaceAll("_", "-"));
  return values !== undefined && `,${values.join()},`.includes(`,${value},`);
}
