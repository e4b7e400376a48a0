// Validation rules for pools of workers that hold their kubelets at an older version (`kubeletVersion`).
import { gt, minor } from "semver";

import type { Problem } from "../../common/problem";
import { kubeletSkew, supportedMinors } from "../../constants/versions";
import { specWithOverrides } from "../../facts/ownSettings";
import { poolEntriesOf } from "../../facts/pools";
import { argumentNameProblems } from "./argumentNames";
import { kubernetesFragmentProblems } from "./fragments";
import type { Settings } from "./rule";

/** Checks that a pool's version is supported, and within the skew that Kubernetes allows. */
export function kubeletVersionProblems(settings: Settings<"kubernetes" | "pools">): Problem[] {
  return poolEntriesOf(settings).flatMap(({ path, pool: { kubeletVersion } }) => {
    const message = kubeletVersion && skewProblem(kubeletVersion, settings.kubernetes.version);
    return message ? [{ path: `${path}.kubeletVersion`, message }] : [];
  });
}

/** Says why this kubelet version does not fit the cluster's version; `undefined` if it fits. */
function skewProblem(kubelet: string, cluster: string): string | undefined {
  if (gt(kubelet, cluster)) {
    return `${kubelet} is newer than kubernetes.version, and kubelets must not be newer than the control planes; choose ${cluster} or an older version`;
  }
  if (minor(kubelet) < supportedMinors.lowest) {
    return `${kubelet} is not supported; choose a version from 1.${supportedMinors.lowest} on`;
  }
  const oldest = minor(cluster) - kubeletSkew;
  if (minor(kubelet) >= oldest) return undefined;
  return `${kubelet} is too old for Kubernetes ${cluster}, because a kubelet may be at most ${kubeletSkew} minor versions older than the API servers and kube-proxy; upgrade the pool to 1.${oldest} or later before the control planes go beyond 1.${minor(kubelet) + kubeletSkew}`;
}

/** The settings in `kubernetes.kubelet` and `kubeletArguments` reach all nodes. This checks that a pool's older kubelets know them. */
export function heldKubeletProblems(
  settings: Settings<"kubernetes" | "containerd" | "pools">,
): Problem[] {
  // A setting that is also wrong for the cluster's version is reported by other rules, and not again here.
  const reportedPaths = new Set(kubeletProblems(settings).map(({ path }) => path));
  return poolEntriesOf(settings).flatMap(({ pool: { name, kubeletVersion } }) => {
    if (kubeletVersion === undefined) return [];
    // `kubeletVersionProblems` reports a version that is not allowed at all.
    if (skewProblem(kubeletVersion, settings.kubernetes.version) !== undefined) return [];
    const settingsAtPoolVersion = specWithOverrides(settings, { kubeletVersion });
    return kubeletProblems(settingsAtPoolVersion)
      .filter(({ path }) => !reportedPaths.has(path))
      .map(({ path, message }) => ({
        path,
        // `message` ends with advice, such as to remove the setting. The words after it continue that advice.
        message: `the pool ${name} holds its kubelets back, and ${message} until that pool has followed, or set it only for other pools and nodes`,
      }));
  });
}

/** Validates the kubelet's configuration and arguments for `kubernetes.version`. Problems of the other components are dropped. */
function kubeletProblems(settings: Settings<"kubernetes">): Problem[] {
  return [...kubernetesFragmentProblems(settings), ...argumentNameProblems(settings)].filter(
    ({ path }) => /^kubernetes\.kubelet(Arguments)?\./.test(path),
  );
}
