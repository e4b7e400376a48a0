/** The versions of the programs that the lab builds, as in the go.mod files in programs/. */
export const versions = {
  etcd: "3.7.5",
  coredns: "1.14.6",
  cniPlugins: "1.9.1",
  flannel: "0.28.11",
  criTools: "1.34.0",
  /** The package `containerd` of the host that imitates Ubuntu. */
  containerd: "2.2.1",
  /** The optional package `containerd.io`. */
  containerdIo: "2.4.3",
} as const;

/** A release of Kubernetes in the lab, with the images that its kubeadm uses. */
export interface KubernetesRelease {
  /** Such as "1.37.2". Unless it is prebuilt, its sources are in programs/kubernetes/<version>. */
  readonly version: string;
  /** Whether its programs are downloaded from conda-forge. Default: false, they are compiled. */
  readonly prebuilt?: boolean;
  /** Whether its kubeadm needs crictl. Default: false. */
  readonly crictl?: boolean;
  /** Tags of the images that `kubeadm config images list` names. */
  readonly tags: { readonly coredns: string; readonly pause: string };
  /**
   * Tag of an etcd image → version of the etcd in it: {@link versions}.etcd, or one with sources in programs/etcd-<version>. The first
   * tag is the one that `kubeadm config images list` names.
   */
  readonly etcd: Readonly<Record<string, string>>;
}

/** The release on which scenarios and the benchmark run, unless they name another. */
export const currentReleases: readonly [KubernetesRelease] = [
  {
    version: "1.37.2",
    tags: { coredns: "v1.14.6", pause: "3.10.2" },
    etcd: { "3.7.0-0": versions.etcd },
  },
];

/** One or more releases of each other minor version that the product accepts. */
export const otherReleases: readonly KubernetesRelease[] = [
  {
    // Built from 1.38.0-rc.0, the newest version that is published. The product accepts only the number of a release.
    version: "1.38.0",
    tags: { coredns: "v1.15.0", pause: "3.10.2" },
    etcd: { "3.7.3-0": versions.etcd },
  },
  {
    // Not the real 1.37.1: its folder is a link to the sources of 1.37.2. Only the version that the programs report differs, which is
    // enough for a patch upgrade, and saves several minutes.
    version: "1.37.1",
    tags: { coredns: "v1.14.6", pause: "3.10.2" },
    etcd: { "3.7.0-0": versions.etcd },
  },
  {
    version: "1.36.7",
    // The lab has only one CoreDNS: under this tag it is also the newer one.
    tags: { coredns: "v1.14.2", pause: "3.10.2" },
    // etcd's upgrade guide requires 3.6.11 or later before 3.7.
    etcd: { "3.6.8-0": "3.6.8", "3.6.11-0": "3.6.11" },
  },
  {
    version: "1.35.12",
    tags: { coredns: "v1.13.1", pause: "3.10.1" },
    // The same binary as under 1.36.7's tag, which saves a build.
    etcd: { "3.6.6-0": "3.6.8" },
  },
  {
    version: "1.34.3",
    prebuilt: true,
    tags: { coredns: "v1.12.1", pause: "3.10.1" },
    // For this tag kubeadm passes --feature-gates, which etcd 3.5 does not have.
    etcd: { "3.6.5-0": "3.6.8" },
  },
  {
    version: "1.33.4",
    prebuilt: true,
    tags: { coredns: "v1.12.0", pause: "3.10" },
    // The other two are the intermediate releases before etcd 3.6 and 3.7, for an upgrade that needs no compiled Kubernetes.
    etcd: { "3.5.21-0": "3.5.37", "3.5.32-0": "3.5.37", "3.6.11-0": "3.6.11" },
  },
  {
    version: "1.32.3",
    prebuilt: true,
    tags: { coredns: "v1.11.3", pause: "3.10" },
    etcd: { "3.5.16-0": "3.5.37" },
  },
  {
    version: "1.31.4",
    prebuilt: true,
    tags: { coredns: "v1.11.3", pause: "3.10" },
    etcd: { "3.5.15-0": "3.5.37" },
  },
  {
    version: "1.30.3",
    prebuilt: true,
    crictl: true,
    tags: { coredns: "v1.11.1", pause: "3.9" },
    etcd: { "3.5.12-0": "3.5.37" },
  },
];

/** All releases. The lab builds each when a stack file or a scenario first asks for it: `servedReleases` in artefacts.ts. */
export const allReleases: readonly KubernetesRelease[] = [...currentReleases, ...otherReleases];

/** The version of {@link currentReleases}. */
export const currentVersion: string = currentReleases[0].version;

/** The versions of etcd in the images of these releases, each once. */
export function etcdVersions(releases: readonly KubernetesRelease[]): string[] {
  return [...new Set(releases.flatMap(({ etcd }) => Object.values(etcd)))];
}
