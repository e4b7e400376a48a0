// The list of all validation rules beyond the schema. Each entry names the sections of the stack file that the rule reads, and the rule
// only runs if those sections are valid. So a mistake in one section does not hide the problems of the others.
import type { Objection } from "../../common/failure";
import type { Problem } from "../../common/problem";
import { anonymousAccessProblems, sshProblems } from "./access";
import {
  duplicateAddonProblems,
  metricsServerProblems,
  releaseProblems,
  secondMetricsProblems,
} from "./addons";
import { argumentNameProblems } from "./argumentNames";
import {
  clusterNameProblems,
  controlPlaneEndpointProblems,
  decidedSettingProblems,
  externalEtcdProblems,
  networkingProblems,
} from "./decidedSettings";
import { ipv6AddressProblems, ipv6MtuProblems, ipv6SizeProblems } from "./dualStack";
import {
  duplicateEndpointProblems,
  etcdCertificateProblems,
  etcdTimingProblems,
  etcdVersionProblems,
  existingEtcdBackupProblems,
  existingEtcdRestoreProblems,
  externalEtcdCountProblems,
  restoreHostProblems,
  stackedEtcdCountProblems,
} from "./etcd";
import { timerProblems } from "./failover";
import { firewallProblems } from "./firewall";
import { formerLoadBalancerProblems } from "./formerLoadBalancer";
import { portConflictProblems, portSettingProblems } from "./forwardedPorts";
import { containerdProblems, kubernetesFragmentProblems } from "./fragments";
import { hookProblems } from "./hooks";
import { duplicateHostProblems, duplicateLoginProblems } from "./hosts";
import {
  traefikArgumentProblems,
  traefikImageProblems,
  traefikResourceProblems,
  trustedProxyProblems,
} from "./ingress";
import { heldKubeletProblems, kubeletVersionProblems } from "./kubeletVersions";
import { certificateProblems, localEtcdProblems } from "./kubernetes";
import {
  endpointProblems,
  loadBalancerHostProblems,
  loadBalancerPortProblems,
  metricsAddressProblems,
  missingLoadBalancerProblems,
  virtualIpProblems,
} from "./loadBalancer";
import { goneProblems } from "./lostHosts";
import { goneInMaintenanceProblems, maintenanceProblems } from "./maintenance";
import {
  endpointAddressProblems,
  hostAddressProblems,
  podSubnetCapacityProblems,
  subnetOverlapProblems,
  subnetSizeProblems,
  type Conflict,
} from "./network";
import { managedPackageProblems, sysctlProblems } from "./nodeNeeds";
import { ownSettingProblems, poolSettingProblems } from "./ownSettings";
import { sharedPatchProblems } from "./patches";
import { kubeProxyProblems, podAddressProblems } from "./podNetwork";
import { duplicatePoolProblems, missingPoolProblems } from "./pools";
import { aptProblems, duplicateRegistryProblems, plainLoginProblems } from "./registries";
import { rule, type Rule, type Settings } from "./rule";
import { workerNameProblems } from "./servingCertificates";
import { staticPodProblems } from "./staticPods";
import { ipvsProblems, kubernetesVersionProblems, rollbackProblems } from "./versions";

const rules: readonly Rule[] = [
  rule(["kubernetes"], kubernetesVersionProblems),
  rule(["kubernetes"], rollbackProblems),
  rule(["kubernetes"], ipvsProblems),
  rule(["kubernetes"], anonymousAccessProblems),
  rule(["kubernetes"], decidedSettingProblems),
  rule(["kubernetes", "name"], clusterNameProblems),
  rule(["kubernetes", "network"], networkingProblems),
  rule(["kubernetes", "endpoint", "loadBalancer", "controlPlanes"], controlPlaneEndpointProblems),
  rule(["kubernetes", "etcd"], externalEtcdProblems),
  rule(["kubernetes"], certificateProblems),
  rule(["kubernetes"], kubernetesFragmentProblems),
  rule(["kubernetes"], argumentNameProblems),
  rule(["kubernetes"], hookProblems),
  rule(["kubernetes", "hosts"], workerNameProblems),
  rule(["kubernetes", "network"], podAddressProblems),
  rule(["kubernetes", "network"], kubeProxyProblems),
  rule(["failover", "kubernetes", "containerd", "hosts"], timerProblems),
  rule(["firewall", "network"], firewallProblems),
  rule(["containerd"], containerdProblems),
  rule(["etcd", "kubernetes"], localEtcdProblems),
  rule(["etcd", "kubernetes"], sharedPatchProblems),
  rule(["kubernetes", "containerd", "etcd", "network", "hosts"], ownSettingProblems),
  rule(["kubernetes", "containerd", "etcd", "network", "hosts", "pools"], poolSettingProblems),
  rule(["kubernetes", "pools"], kubeletVersionProblems),
  rule(["kubernetes", "containerd", "pools"], heldKubeletProblems),
  rule(["pools"], duplicatePoolProblems),
  rule(["pools", "hosts"], missingPoolProblems),
  rule(["nodes", "pools"], managedPackageProblems),
  rule(["nodes", "pools", "kubernetes", "network"], sysctlProblems),
  rule(["ssh"], sshProblems),
  rule(["hosts"], duplicateHostProblems),
  rule(["hosts", "ssh"], duplicateLoginProblems),
  rule(["network"], subnetOverlapProblems),
  rule(["network"], subnetSizeProblems),
  rule(["network", "hosts"], hostAddressProblems),
  rule(["endpoint", "loadBalancer", "network"], endpointAddressProblems),
  rule(["network", "controlPlanes", "workers", "kubernetes"], podSubnetCapacityProblems),
  rule(["network", "hosts"], ipv6AddressProblems),
  rule(["network", "kubernetes"], ipv6SizeProblems),
  rule(["network"], ipv6MtuProblems),
  rule(["hosts"], goneProblems),
  rule(["hosts"], goneInMaintenanceProblems),
  rule(["hosts", "loadBalancer", "etcd", "controlPlanes"], maintenanceProblems),
  rule(["etcd", "controlPlanes", "hosts"], stackedEtcdCountProblems),
  rule(["etcd", "hosts"], externalEtcdCountProblems),
  rule(["etcd", "kubernetes"], etcdVersionProblems),
  rule(["etcd"], etcdTimingProblems),
  rule(["etcd"], etcdCertificateProblems),
  rule(["etcd"], duplicateEndpointProblems),
  rule(["etcd", "backup"], existingEtcdBackupProblems),
  rule(["etcd", "restore"], existingEtcdRestoreProblems),
  rule(["loadBalancer", "network", "hosts"], virtualIpProblems),
  rule(["loadBalancer", "etcd"], loadBalancerPortProblems),
  rule(["loadBalancer", "formerLoadBalancer", "ingress", "etcd"], portConflictProblems),
  rule(["loadBalancer", "ingress", "pools"], portSettingProblems),
  rule(["ingress"], traefikArgumentProblems),
  rule(["ingress"], traefikResourceProblems),
  rule(["ingress"], trustedProxyProblems),
  rule(["ingress"], traefikImageProblems),
  rule(["loadBalancer"], loadBalancerHostProblems),
  rule(["loadBalancer", "hosts"], missingLoadBalancerProblems),
  rule(["loadBalancer", "formerLoadBalancer", "etcd"], formerLoadBalancerProblems),
  rule(["loadBalancer", "hosts"], metricsAddressProblems),
  rule(["endpoint", "loadBalancer", "hosts"], endpointProblems),
  rule(["restore", "etcd", "controlPlanes", "hosts"], restoreHostProblems),
  rule(["staticPods", "hosts", "loadBalancer"], staticPodProblems),
  rule(["mirror"], aptProblems),
  rule(["addons"], duplicateAddonProblems),
  rule(["addons", "network"], releaseProblems),
  rule(["metricsServer", "kubernetes"], metricsServerProblems),
  rule(["metricsServer", "addons"], (settings) => secondMetricsProblems(settings, "manifest")),
  rule(["registries"], duplicateRegistryProblems),
  rule(["registries", "mirror"], plainLoginProblems),
];

/** Runs all rules, which mostly find settings that do not fit together. `settings` has only the sections that have passed the schema. */
export function ruleProblems(settings: Partial<Settings>): Problem[] {
  const { allowConflicts = false, cni } = settings.network ?? {};
  // `network.allowConflicts` is meant for an adopted cluster, whose subnets cannot change. An adopted cluster keeps its own pod network, so
  // the message only suggests the setting with `plugin: none`.
  const adoptionHint =
    cni?.plugin === "none" ? "; if the cluster runs already, set network.allowConflicts: true" : "";
  return rules
    .flatMap((check) => check(settings))
    .flatMap((problem) => {
      if (!isConflict(problem)) return [problem];
      return allowConflicts
        ? []
        : [{ path: problem.path, message: problem.message + adoptionHint }];
    });
}

/** Returns the warning of each conflict, once. It does not look whether `network.allowConflicts` is set. */
export function conflictWarnings(settings: Partial<Settings>): Objection[] {
  const conflicts = rules.flatMap((check) => check(settings)).filter(isConflict);
  return [...new Map(conflicts.map(({ warning }) => [warning.problem, warning])).values()];
}

function isConflict(problem: Problem): problem is Conflict {
  return "warning" in problem;
}
