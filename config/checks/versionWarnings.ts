// Warns of versions and settings whose support ends. The warnings depend on today's date. So they are only shown, and must never become
// an input of a Pulumi resource.
import { minor } from "semver";

import type { Objection } from "../common/failure";
import { ciliumMinors, ciliumVersion, isTestedWithCilium } from "../constants/cilium";
import { daysToEndOfLife, faultOf, knownMinorOf } from "../constants/knownMinors";
import { supportedMinors, unknownMinor } from "../constants/versions";
import { ipvsEnd, usesIpvs } from "../facts/ipvs";
import { heldPoolsOf } from "../facts/pools";
import type { Spec } from "../schema/spec";
import { argumentNameProblems } from "./rules/argumentNames";
import { kubernetesFragmentProblems } from "./rules/fragments";

/** A version gets a warning from this many days before its end of life. */
const noticeDays = 90;

/** What `validate`, the plan, `status` and `init` say about the versions in a valid stack file. */
export function versionWarnings(spec: Spec, now: Date): Objection[] {
  return [
    ...unknownMinorWarnings(spec),
    ...endOfLifeWarnings(spec, now),
    ...faultWarnings(spec),
    ...endingSettingWarnings(spec),
  ];
}

/** Warns of a Kubernetes version that the Cilium project does not test our release of Cilium with. */
export function podNetworkWarnings({ kubernetes, network }: Spec): Objection[] {
  if (network.cni.plugin !== "cilium" || isTestedWithCilium(kubernetes.version)) return [];
  const tested = `1.${ciliumMinors.lowest} to 1.${ciliumMinors.highest}`;
  const problem = `the Cilium project tests Cilium ${ciliumVersion} with Kubernetes ${tested}, and not with 1.${minor(kubernetes.version)}`;
  const fix = `choose a version from ${tested}, or look for a kubeadm-ha with a newer Cilium, or try this pair on a test cluster first`;
  return [{ problem, fix }];
}

/**
 * Warns if the cluster runs {@link unknownMinor}. The setting `allowUnknownMinor` can only allow that version, so this also warns if it
 * names another one, as happens after an update of kubeadm-ha.
 */
function unknownMinorWarnings({ kubernetes }: Spec): Objection[] {
  const { version, allowUnknownMinor } = kubernetes;
  const { highest } = supportedMinors;
  if (minor(version) === unknownMinor) {
    const problem = `kubeadm-ha does not know Kubernetes 1.${unknownMinor}, and treats it like 1.${highest}. Unchecked are: the settings, arguments and feature gates that it has removed; what it needs of the kernel, containerd and etcd; its images of etcd, CoreDNS and pause; and whether the pod network and the add-ons support it`;
    const fix = `update kubeadm-ha when a release knows 1.${unknownMinor}; until then, read the "Urgent Upgrade Notes" of 1.${unknownMinor}, and try it on a test cluster first`;
    return [{ problem, fix }];
  }
  if (allowUnknownMinor === undefined || allowUnknownMinor === unknownMinor) return [];
  const problem = `kubernetes.allowUnknownMinor: ${allowUnknownMinor} has no effect, because this kubeadm-ha knows Kubernetes up to 1.${highest}, and the setting can only allow 1.${unknownMinor}`;
  return [{ problem, fix: "remove this setting" }];
}

function endOfLifeWarnings(spec: Spec, now: Date): Objection[] {
  const { version } = spec.kubernetes;
  const warnings: Objection[] = [];
  const clusterProblem = endOfLifeText(version, now);
  if (clusterProblem !== undefined) {
    const updateFirst = minor(version) === supportedMinors.highest ? "update kubeadm-ha, and " : "";
    const fix = `${updateFirst}upgrade to a later minor version (kubeadm-ha/docs/operate/upgrades.md)`;
    warnings.push({ problem: clusterProblem, fix });
  }
  for (const { pool, kubeletVersion } of heldPoolsOf(spec)) {
    const poolProblem = endOfLifeText(kubeletVersion, now);
    // A pool on the cluster's own minor version would only repeat the cluster's warning.
    if (poolProblem === undefined || poolProblem === clusterProblem) continue;
    warnings.push({
      problem: `the pool ${pool} holds its kubelets at ${kubeletVersion}, and ${poolProblem}`,
      fix: `raise or remove the kubeletVersion of the pool ${pool}`,
    });
  }
  return warnings;
}

/** Says when a version reaches or has reached its end of life; `undefined` if that day is far away, or unknown. */
function endOfLifeText(version: string, now: Date): string | undefined {
  const known = knownMinorOf(version);
  if (known === undefined) return undefined;
  const days = daysToEndOfLife(known, now);
  if (days > noticeDays) return undefined;
  return days > 0
    ? `Kubernetes 1.${minor(version)} reaches its end of life on ${known.endOfLife}, and then gets no security fixes`
    : `Kubernetes 1.${minor(version)} reached its end of life on ${known.endOfLife}, and gets no security fixes`;
}

/** Warns of a patch release of Kubernetes with a known serious bug. */
function faultWarnings({ kubernetes: { version } }: Spec): Objection[] {
  const fault = faultOf(version);
  if (fault === undefined) return [];
  const fix = `set kubernetes.version to ${fault.fixed} or a later patch release`;
  return [{ problem: `Kubernetes ${version} ${fault.harm}`, fix }];
}

/** Warns of the settings that the next minor version would refuse, and of kube-proxy's mode `ipvs`, which Kubernetes is removing. */
function endingSettingWarnings({ kubernetes }: Spec): Objection[] {
  const next = minor(kubernetes.version) + 1;
  // This validates the settings again as if the cluster had the next minor version. They are valid for the present version, so each problem
  // is a setting or an argument that the next version removes.
  const upgraded = { kubernetes: { ...kubernetes, version: `1.${next}.0` } };
  const refusedByNext = [
    ...kubernetesFragmentProblems(upgraded),
    ...argumentNameProblems(upgraded),
  ];
  const warnings = refusedByNext.map(({ path }) => ({
    problem: `Kubernetes 1.${next} no longer has ${path}`,
    fix: `remove this setting before you upgrade to 1.${next}`,
  }));
  if (usesIpvs(kubernetes)) {
    warnings.push({
      problem: `kube-proxy's mode ipvs is to be switched off in Kubernetes 1.${ipvsEnd.disabled}, and removed in 1.${ipvsEnd.removed}`,
      fix: "set kubernetes.kubeProxy.mode to nftables, which needs Linux 5.13, and is stable from Kubernetes 1.33 on",
    });
  }
  return warnings;
}
