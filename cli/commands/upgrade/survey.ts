// Before `kubeadm-ha upgrade` changes anything, this file asks the hosts whether they can download the packages, images and archives for
// the whole upgrade. It also asks the cluster whether clients use APIs that the target version removes.
import { minor, valid } from "semver";

import { kubernetesRepository, mirrorSource } from "../../../components/render/hosts/apt";
import { kubernetesPackages } from "../../../components/render/hosts/packages";
import type { StackState } from "../../../components/state/state";
import { etcdChecksumsOf } from "../../../config/checks/localFileProblems";
import type { Architecture } from "../../../config/facts/etcdReleases";
import { etcdMembersOf } from "../../../config/facts/topology";
import type { HostSpec, Spec } from "../../../config/schema/spec";
import type { RegistryPasswords } from "../../../config/sources/registryPasswords";
import { releaseDownloads, type Download } from "../../shared/downloads/downloads";
import { archiveFinding } from "../../shared/gaps/files";
import { uncheckedLabel, type DownloadFinding } from "../../shared/gaps/finding";
import { HostProbe, linesAfter } from "../../shared/gaps/hostProbe";
import { ImageCheck, isImageAbsent } from "../../shared/gaps/images";
import { aptKeyOf } from "../../shared/gaps/needs";
import { onFirstWorkingHost } from "../../shared/hosts/firstHost";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import type { Hop } from "./hops";

/** What a route needs, and the hosts cannot get. */
export interface Missing {
  /** The releases of an external etcd that `etcd.checksumsFile` lacks. */
  readonly checksums: readonly string[];
  readonly packages: readonly { readonly name: string; readonly version: string }[];
  readonly images: readonly Download[];
  readonly archives: readonly Download[];
}

/** The packages of Kubernetes that the hosts' package source has. */
export interface Offer {
  /** Whether the source has this package. */
  has(name: string, version: string): boolean;
  /** The releases of which the source has all packages. */
  readonly releases: readonly string[];
  /** apt's messages about sources that it could not read. */
  readonly complaints: readonly string[];
}

/** Asks the hosts. One control plane node answers for all nodes, and one etcd host for all etcd hosts. */
export class UpgradeSurvey {
  /** The warnings so far: what could not be checked, and problems such as a refused login. */
  readonly warnings = new Set<string>();

  constructor(
    private readonly spec: Spec,
    private readonly hosts: Pick<StackHosts, "run">,
    /** Returns the registry passwords with which the host of this name looks images up. */
    private readonly passwordsFor: (host: string) => RegistryPasswords,
    private readonly state: Pick<StackState, "applied">,
  ) {}

  /** Asks which packages of Kubernetes the hosts can get. @param minors the minor versions: 34 means 1.34. */
  async offer(minors: readonly number[]): Promise<Offer> {
    const { apt } = this.spec.mirror;
    const entries = new Set(
      minors.map((minorVersion) => `deb ${kubernetesRepository(`1.${minorVersion}.0`)} /`),
    );
    // The script looks in the stack's apt mirror, if there is one. Otherwise it looks in Kubernetes' repository of each minor version.
    const sources = apt
      ? { APT_SOURCE: mirrorSource(apt), APT_KEY: aptKeyOf(this.spec) }
      : { SOURCES: [...entries].join("\n") };
    const { lines } = await this.askFirstHost(this.spec.controlPlanes, (host) =>
      host.ask("packages", kubernetesPackages, sources),
    );
    // The host prints "kubeadm 1.37.2" for each package that it can get, and apt's complaints in lines that begin with "source".
    const has = (name: string, version: string): boolean => lines.includes(`${name} ${version}`);
    const versions = new Set(lines.map((line) => line.split(" ")[1] ?? ""));
    return {
      has,
      releases: [...versions].filter(
        (version) =>
          valid(version) !== null && kubernetesPackages.every((name) => has(name, version)),
      ),
      complaints: linesAfter("source", lines),
    };
  }

  /** Finds what the hosts cannot get for these hops. @param from the cluster's version, whose packages are installed already. */
  async missing(from: string, hops: readonly Hop[], offer: Offer): Promise<Missing> {
    const downloads = hops.map(({ spec, intermediate }) => releaseDownloads(spec, intermediate));
    const images = distinct(downloads.flatMap((hop) => hop.images));
    const archives = distinct(downloads.flatMap((hop) => hop.archives));
    const [missingImages, { architecture, missingArchives }] = await Promise.all([
      this.missingImages(images),
      this.missingArchives(archives),
    ]);
    const etcdReleases = hops.flatMap(({ intermediate, etcd }) => [intermediate ?? [], etcd ?? []]);
    // Only an external etcd is installed from archives. Without archives, no checksum is needed.
    const lacksChecksum = (release: string): boolean =>
      archives.length > 0 && !etcdChecksumsOf(this.spec, release)[architecture as Architecture];
    return {
      checksums: [...new Set(etcdReleases.flat())].filter(lacksChecksum),
      packages: hops
        .map(({ spec }) => spec.kubernetes.version)
        .filter((version) => version !== from)
        .flatMap((version) => kubernetesPackages.map((name) => ({ name, version })))
        .filter(({ name, version }) => !offer.has(name, version)),
      images: missingImages,
      archives: missingArchives,
    };
  }

  /**
   * Returns the APIs that clients have used and the target version lacks. This must be asked before the first hop. Each run only checks
   * the APIs of its own version, and then restarts the API servers, which forget what clients have used.
   */
  async removedApis(from: string, target: string): Promise<string[]> {
    if (minor(from) === minor(target) || this.ignores("RemovedAPIs")) return [];
    const { lines } = await this.askFirstHost(this.spec.controlPlanes, (host) =>
      host.ask("apis", [target]),
    );
    return lines;
  }

  /** Whether the user has turned this check off in `kubernetes.ignorePreflightErrors`. */
  private ignores(check: string): boolean {
    const names = this.spec.kubernetes.ignorePreflightErrors.map((name) => name.toLowerCase());
    return names.includes("all") || names.includes(check.toLowerCase());
  }

  private async missingImages(images: readonly Download[]): Promise<Download[]> {
    const { probe, lines } = await this.askFirstHost(this.spec.controlPlanes, (host) =>
      host.ask("host", []),
    );
    // The host prints its architecture, and "has NAME" for each image in its containerd. Only the other images are looked up in registries.
    const [architecture = ""] = linesAfter("architecture", lines);
    const presentImages = linesAfter("has", lines);
    const check = new ImageCheck(probe, architecture, this.spec, this.passwordsFor(probe.name));
    const findings = await check.checkImages(
      images.map(({ source }) => source).filter((image) => isImageAbsent(image, presentImages)),
    );
    return this.missingAmong(
      images,
      images.map(({ source }) => findings.get(source)),
    );
  }

  /** Looks for the release archives of an external etcd. Also returns the etcd host's architecture, which is "" without archives. */
  private async missingArchives(
    archives: readonly Download[],
  ): Promise<{ readonly architecture: string; readonly missingArchives: Download[] }> {
    if (archives.length === 0) return { architecture: "", missingArchives: [] };
    const { probe, lines } = await this.askFirstHost(etcdMembersOf(this.spec), (host) =>
      host.ask("host", []),
    );
    const [architecture = ""] = linesAfter("architecture", lines);
    const forArchitecture = archives.filter(({ source }) =>
      source.endsWith(`-${architecture}.tar.gz`),
    );
    const findings = await Promise.all(
      forArchitecture.map(({ source, mirror }) => archiveFinding(probe, mirror ?? source)),
    );
    return { architecture, missingArchives: this.missingAmong(forArchitecture, findings) };
  }

  /**
   * Returns the downloads that the hosts cannot get, and records warnings. A download that could not be checked only gets a warning.
   *
   * @param findings what is wrong with the download at the same index; `undefined` if nothing is.
   */
  private missingAmong(
    downloads: readonly Download[],
    findings: readonly (DownloadFinding | undefined)[],
  ): Download[] {
    const missing: Download[] = [];
    for (const [i, download] of downloads.entries()) {
      const finding = findings[i];
      if (finding === undefined) continue;
      const wasChecked = finding.kind !== "unchecked";
      if (wasChecked) missing.push(download);
      // An absent file needs no warning besides the entry in `missing`.
      if (!finding.isAbsent)
        this.warnings.add(wasChecked ? finding.problem : uncheckedLabel + finding.problem);
    }
    return missing;
  }

  /** Tries the hosts until one answers, and returns its probe and its lines. Unprepared hosts come last, because they lack containerd. */
  private async askFirstHost(
    hosts: readonly HostSpec[],
    ask: (probe: HostProbe) => Promise<string[]>,
  ): Promise<{ readonly probe: HostProbe; readonly lines: string[] }> {
    const probeOf = ({ name }: HostSpec): HostProbe => new HostProbe(name, this.spec, this.hosts);
    const rankOf = ({ name }: HostSpec): number => (this.state.applied(`${name}-prepare`) ? 0 : 1);
    const { host, printed } = await onFirstWorkingHost(
      hosts.filter(({ maintenance }) => !maintenance).sort((a, b) => rankOf(a) - rankOf(b)),
      async (candidate) => (await ask(probeOf(candidate))).join("\n"),
    );
    return { probe: probeOf(host), lines: printed.split("\n").filter(Boolean) };
  }
}

function distinct(downloads: readonly Download[]): Download[] {
  return [...new Map(downloads.map((download) => [download.source, download])).values()];
}
