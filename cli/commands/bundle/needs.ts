// Works out what a bundle must have: all that a cluster downloads at its version of Kubernetes, and at each version of a planned upgrade.
import { allRolePackages } from "../../../components/render/hosts/packages";
import { wantedEtcdRelease } from "../../../components/state/intermediateEtcd";
import { intermediateBetween, type Architecture } from "../../../config/facts/etcdReleases";
import { withVersionUpgraded } from "../../../config/facts/kubeadmImages";
import { userPackagesOf } from "../../../config/facts/nodeNeeds";
import { chartsWithoutSecrets } from "../../shared/downloads/charts";
import { downloadsOf, type Downloads } from "../../shared/downloads/downloads";
import type { BundleSettings } from "./source";

/** What a bundle must have, without the packages' dependencies. */
export interface BundleNeeds {
  readonly images: readonly string[];
  /**
   * The packages whose version does not matter: the user's and kubeadm-ha's. The list has kubeadm-ha's packages for every role and every
   * setting, so that a later edit of the stack file needs no new bundle.
   */
  readonly packages: readonly string[];
  /** The older versions at which worker pools keep their kubelets, with the setting `kubeletVersion`. */
  readonly kubelets: readonly string[];
  /** The URLs of etcd's archives. */
  readonly archives: readonly string[];
  /** Why the list of images may be incomplete. */
  readonly warnings: readonly string[];
}

/**
 * Lists what a bundle for these settings must have.
 *
 * @param versions the settings' version of Kubernetes, and then the versions of an upgrade.
 * @param withCharts whether to render the Helm charts, which is how their images are found.
 * @throws Failure if a chart cannot be rendered.
 */
export function bundleNeedsOf(
  { spec, name: stackFileName, passwords, planned }: BundleSettings,
  versions: readonly string[],
  architectures: readonly Architecture[],
  withCharts = true,
): BundleNeeds {
  const specs = versions.map((version) => withVersionUpgraded(spec, version));
  const downloadsByVersion: Downloads[] = specs.map((current, i) => {
    const previous = specs[i - 1];
    const etcdBefore = previous && wantedEtcdRelease(previous);
    const etcdAfter = wantedEtcdRelease(current);
    // Some upgrades of etcd must pass through a late patch release of the old minor version. The bundle needs that release too.
    const intermediate = etcdBefore && etcdAfter && intermediateBetween(etcdBefore, etcdAfter);
    const charts = withCharts ? chartsWithoutSecrets(current, stackFileName, passwords) : undefined;
    return downloadsOf(current, intermediate, charts);
  });
  if (planned !== undefined) downloadsByVersion.push(downloadsOf(planned.alternative));
  const distinct = (pick: (list: Downloads) => readonly string[]): string[] => [
    ...new Set(downloadsByVersion.flatMap(pick)),
  ];
  // Only Kubernetes' packages have a version. A version that is not one of `versions` is that of a pool's older kubelet.
  const packageVersions = distinct(({ packages }) =>
    packages.flatMap(({ version }) => version ?? []),
  );
  return {
    images: distinct(({ images }) => images.map(({ source }) => source)),
    // "containerd" is always included: a node that changes to Docker's package also downloads the distribution's, for a rollback.
    packages: [
      ...new Set([
        ...allRolePackages,
        "containerd",
        spec.containerd.package,
        ...userPackagesOf(spec),
      ]),
    ],
    kubelets: packageVersions.filter((version) => !versions.includes(version)),
    archives: distinct(({ archives }) => archives.map(({ source }) => source)).filter((url) =>
      architectures.some((architecture) => url.endsWith(`-${architecture}.tar.gz`)),
    ),
    warnings: distinct(({ warnings }) => warnings),
  };
}
