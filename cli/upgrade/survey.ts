// Asks the hosts what they can download, and the cluster what stands against an upgrade.
import { minor, valid } from "semver";

import { proxyExceptions } from "../../components/hosts/preparation";
import { kubernetesRepository, mirrorSource } from "../../components/hosts/render/apt";
import type { StepParameters } from "../../components/steps/steps";
import { etcdChecksumsOf } from "../../config/checks/localFileProblems";
import type { Architecture } from "../../config/facts/etcdReleases";
import { etcdMembersOf } from "../../config/facts/topology";
import type { Spec } from "../../config/schema/spec";
import { onFirst } from "../firstHost";
import { releaseDownloads, type Download } from "../images/downloads";
import type { StackHosts } from "../stackHosts";
import type { Leg } from "./legs";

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
  /** Whether it has this package. */
  has(name: string, version: string): boolean;
  /** The releases of which it has all packages. */
  readonly releases: readonly string[];
  /** apt's messages about sources that it could not read. */
  readonly complaints: readonly string[];
}

const packageNames = ["kubeadm", "kubectl", "kubelet"];

/** One control plane answers for all nodes, and one etcd host for all of those. */
export class Survey {
  constructor(
    private readonly spec: Spec,
    private readonly hosts: Pick<StackHosts, "readRoute">,
  ) {}

  /** @param minors such as 34. */
  async offer(minors: readonly number[]): Promise<Offer> {
    const { apt } = this.spec.mirror;
    const sources =
      apt === undefined
        ? minors.map((one) => `deb ${kubernetesRepository(`1.${one}.0`)} /`)
        : [mirrorSource(apt).trim()];
    const lines = await this.ask("packages", [...new Set(sources)]);
    const has = (name: string, version: string): boolean => lines.includes(`${name} ${version}`);
    const versions = new Set(lines.map((line) => line.split(" ")[1] ?? ""));
    return {
      has,
      releases: [...versions].filter(
        (version) => valid(version) !== null && packageNames.every((name) => has(name, version)),
      ),
      complaints: lines.filter((line) => line.startsWith("# ")).map((line) => line.slice(2)),
    };
  }

  /** @param from the version that the cluster has, whose packages are installed. */
  async missing(from: string, legs: readonly Leg[], offer: Offer): Promise<Missing> {
    const downloads = legs.map(({ spec, intermediate }) => releaseDownloads(spec, intermediate));
    const images = distinct(downloads.flatMap((one) => one.images));
    const archives = distinct(downloads.flatMap((one) => one.archives));
    const urlOf = ({ source, mirror }: Download): string => mirror ?? source;
    const [noImages, [architecture, ...noArchives]] = await Promise.all([
      this.ask(
        "images",
        images.map(({ source }) => source),
      ),
      archives.length === 0 ? [] : this.ask("archives", archives.map(urlOf)),
    ]);
    const releases = legs.flatMap(({ intermediate, etcd }) => [intermediate ?? [], etcd ?? []]);
    const lacksChecksum = (release: string): boolean =>
      archives.length > 0 && !etcdChecksumsOf(this.spec, release)[architecture as Architecture];
    return {
      checksums: [...new Set(releases.flat())].filter(lacksChecksum),
      packages: legs
        .map(({ spec }) => spec.kubernetes.version)
        .filter((version) => version !== from)
        .flatMap((version) => packageNames.map((name) => ({ name, version })))
        .filter(({ name, version }) => !offer.has(name, version)),
      images: images.filter(({ source }) => noImages.includes(source)),
      archives: archives.filter((one) => noArchives.includes(urlOf(one))),
    };
  }

  /**
   * The APIs that clients have used and the target lacks. A run only checks those of its own version, and then restarts the API servers,
   * which forget all others.
   */
  async removedApis(from: string, target: string): Promise<string[]> {
    if (minor(from) === minor(target) || this.ignores("RemovedAPIs")) return [];
    return this.ask("apis", [target]);
  }

  private ignores(check: string): boolean {
    const names = this.spec.kubernetes.ignorePreflightErrors.map((name) => name.toLowerCase());
    return names.includes("all") || names.includes(check.toLowerCase());
  }

  private async ask(
    question: StepParameters["read-route"]["QUESTION"],
    items: readonly string[],
  ): Promise<string[]> {
    const { spec } = this;
    const role = question === "archives" ? "etcd" : "control-plane";
    const hosts = role === "etcd" ? etcdMembersOf(spec) : spec.controlPlanes;
    const { printed } = await onFirst(
      hosts.filter(({ maintenance }) => !maintenance),
      ({ name }) =>
        this.hosts.readRoute(role, {
          HOST_NAME: name,
          QUESTION: question,
          ITEMS: items.join("\n"),
          PROXY_EXCEPTIONS: proxyExceptions(spec).join(","),
        }),
    );
    return printed.split("\n").flatMap((line) => line.trim() || []);
  }
}

function distinct(downloads: readonly Download[]): Download[] {
  return [...new Map(downloads.map((one) => [one.source, one])).values()];
}
