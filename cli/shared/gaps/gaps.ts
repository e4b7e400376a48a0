// Finds the gaps of a planned run. The hosts themselves are asked, for `kubeadm-ha plan --live` and `kubeadm-ha upgrade`.
import { satisfies } from "semver";

import type { Downloaders } from "../../../components/plan/downloads";
import { groupByNonEmptyKey } from "../../../components/plan/groupByNonEmptyKey";
import { asFailure, Failure } from "../../../config/common/failure";
import { areImagesKnown } from "../../../config/facts/kubeadmImages";
import { hostEntriesOf, isKubernetesNode, type HostEntry } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import type { RegistryPasswords } from "../../../config/sources/registryPasswords";
import { inPool } from "../hosts/pool";
import type { StackHosts } from "../hosts/stackHosts";
import { archiveFinding, packageFileFinding } from "./files";
import { unchecked, type DownloadFinding } from "./finding";
import { HostProbe, linesAfter } from "./hostProbe";
import { ImageCheck, isImageAbsent, type ImageFinding } from "./images";
import { hostDownloadsOf, type HostDownloads } from "./needs";

/** A finding, and the hosts that it concerns. `hosts` is empty if it concerns the whole run. */
export interface Gap extends DownloadFinding {
  readonly hosts: readonly string[];
}

/** The field `downloads` of `kubeadm-ha plan --live --json`. */
export interface Gaps {
  readonly missing: readonly Gap[];
  readonly unchecked: readonly Omit<Gap, "kind">[];
}

/** The planned run, and the means to ask its hosts. */
export interface GapSearchInput extends Downloaders {
  readonly spec: Spec;
  readonly hosts: Pick<StackHosts, "run">;
  /** The passwords of `registries` that may be sent to a host. */
  passwordsFor(host: string): RegistryPasswords;
  /** The images that are only pulled when a pod starts: those of add-ons, and of the user's own pod network. */
  readonly podImages: readonly string[];
}

/** A host that has answered, with the images, archives and package files that it would download. */
interface AskedHost extends Pick<HostDownloads, "images" | "archives"> {
  /** Runs further queries on this host. */
  readonly probe: HostProbe;
  readonly architecture: string;
  readonly isNode: boolean;
  /** The version of the host's containerd; empty on a new host. */
  readonly containerd: string;
  readonly podImages: readonly string[];
  /** The URL and the size of each package that the host would download. */
  readonly packageFiles: readonly string[];
}

/** Asks each host which packages it would install. Then one host of each architecture checks the files and images for all of them. */
export function findGaps(input: GapSearchInput): Promise<Gap[]> {
  return new GapSearch(input).run();
}

/** One search, which collects its gaps in the order in which it finds them. */
class GapSearch {
  private readonly gaps: Gap[] = [];
  /** The findings that a pod's image is not built for some nodes' architecture, by image. They only count if they concern all nodes. */
  private readonly architectureGaps = new Map<string, Gap[]>();

  constructor(private readonly input: GapSearchInput) {}

  async run(): Promise<Gap[]> {
    const { spec } = this.input;
    const asked = await this.askHosts();
    for (const [, group] of groupByNonEmptyKey(asked, ({ architecture }) => architecture)) {
      const nodes = group.filter(({ isNode }) => isNode);
      await this.orUnchecked(
        namesOf(group),
        this.checkFiles(group, "packageFiles", packageFileFinding),
      );
      await this.orUnchecked(namesOf(group), this.checkFiles(group, "archives", archiveFinding));
      await this.orUnchecked(namesOf(nodes), this.checkImages(nodes));
    }
    // An add-on may choose its nodes by their architecture, so its image is only missing if no node at all can run it.
    const nodeCount = hostEntriesOf(spec).filter(({ role }) => isKubernetesNode(role)).length;
    for (const gapsOfImage of this.architectureGaps.values()) {
      const unfitNodes = gapsOfImage.flatMap(({ hosts }) => hosts);
      if (unfitNodes.length === nodeCount) this.gaps.push(...gapsOfImage);
    }
    const { version } = spec.kubernetes;
    // For a version of Kubernetes that is newer than this release of kubeadm-ha, the tags of these three images are not known.
    if (!areImagesKnown(version) && asked.some(({ images }) => images.length > 0))
      this.add(
        unchecked(`whether Kubernetes ${version} needs other tags of etcd, CoreDNS and pause`),
        [],
      );
    return this.gaps;
  }

  private add(finding: DownloadFinding | undefined, hosts: readonly string[]): void {
    if (finding) this.gaps.push({ kind: finding.kind, problem: finding.problem, hosts });
  }

  /** Waits for a check. If the check itself fails, these hosts count as not checked, and the search goes on. */
  private async orUnchecked(hosts: readonly string[], check: Promise<unknown>): Promise<void> {
    const result = await check.catch(asFailure);
    if (result instanceof Failure) this.add(unchecked(result.problem.split("\n")[0] ?? ""), hosts);
  }

  /** Asks the hosts that the run prepares, or that get new pods. @returns the hosts that have answered, in the stack file's order. */
  private async askHosts(): Promise<AskedHost[]> {
    const { spec, prepared, withNewPods } = this.input;
    const downloaders = [...prepared, ...withNewPods];
    const entries = hostEntriesOf(spec).filter(({ host }) => downloaders.includes(host.name));
    const answerByHost = new Map<HostEntry, AskedHost>();
    await inPool(entries, (entry) => {
      const asking = this.askHost(entry).then((answer) => answerByHost.set(entry, answer));
      return this.orUnchecked([entry.host.name], asking);
    });
    return entries.flatMap((entry) => answerByHost.get(entry) ?? []);
  }

  /** Adds the gaps in a host's packages, and returns what else the host would download. */
  private async askHost(entry: HostEntry): Promise<AskedHost> {
    const { input } = this;
    const { name } = entry.host;
    const probe = new HostProbe(name, input.spec, input.hosts);
    const needs = hostDownloadsOf(entry, input.spec, input.intermediate);
    const willPrepare = input.prepared.includes(name);
    // The host tries the packages with apt, and describes itself in lines such as `architecture amd64`, `has IMAGE` and `file URL SIZE`.
    const lines = await probe.ask("host", willPrepare ? needs.packages : [], needs.sources);
    for (const finding of packageFindings(lines, input.spec)) this.add(finding, [name]);

    const architecture = linesAfter("architecture", lines)[0] ?? "";
    const present = linesAfter("has", lines);
    const lacksImage = (image: string): boolean => isImageAbsent(image, present);
    // `has` also names the host's releases of etcd. An archive's URL ends with `/RELEASE/etcd-RELEASE-linux-ARCHITECTURE.tar.gz`.
    const lacksArchive = (url: string): boolean => {
      const release = url.split("/").at(-2) ?? "";
      return url.endsWith(`-${architecture}.tar.gz`) && !present.includes(release);
    };
    return {
      probe,
      architecture,
      isNode: isKubernetesNode(entry.role),
      containerd: linesAfter("containerd", lines)[0] ?? "",
      packageFiles: linesAfter("file", lines),
      images: willPrepare ? needs.images.filter(lacksImage) : [],
      podImages: input.withNewPods.includes(name) ? input.podImages.filter(lacksImage) : [],
      archives: needs.archives.filter(lacksArchive),
    };
  }

  /** Lets one host check the URLs in the field `list` for its whole group. `findingOf` checks one URL, and returns its problem, if any. */
  private async checkFiles(
    group: readonly AskedHost[],
    list: "packageFiles" | "archives",
    findingOf: typeof packageFileFinding,
  ): Promise<void> {
    const checker = group.find((host) => host[list].length > 0);
    if (checker === undefined) return;
    const files = [...new Set(group.flatMap((host) => host[list]))];
    const findings = await Promise.all(
      files.map((file) => findingOf(checker.probe, file, this.input.spec)),
    );
    for (const [i, file] of files.entries()) {
      const downloaders = group.filter((host) => host[list].includes(file));
      this.add(findings[i], namesOf(downloaders));
    }
  }

  /** Lets one node check the registries and the images of all nodes with its architecture. */
  private async checkImages(nodes: readonly AskedHost[]): Promise<void> {
    const passwordsOf = ({ probe }: AskedHost): RegistryPasswords =>
      this.input.passwordsFor(probe.name);
    const hasPasswords = (node: AskedHost): boolean => Object.keys(passwordsOf(node)).length > 0;
    // The node that checks should have the registries' passwords. As a second criterion, it should have containerd already.
    const containerdFirst = [...nodes.filter(({ containerd }) => containerd !== ""), ...nodes];
    const checker = containerdFirst.find(hasPasswords) ?? containerdFirst[0];
    if (checker === undefined) return;
    const check = new ImageCheck(
      checker.probe,
      checker.architecture,
      this.input.spec,
      passwordsOf(checker),
    );
    // Only containerd 2.1 and later can exchange a mirror's login for a token.
    const getsTokens = nodes.every(({ containerd }) => satisfies(containerd, ">=2.1"));
    for (const finding of await check.checkServers(getsTokens)) this.add(finding, namesOf(nodes));

    // `nodeImages` are pulled by the step `prepare`, and must be there. Images that only pods pull are judged by `addForPodImage`.
    const nodeImages = new Set(nodes.flatMap(({ images }) => images));
    const allImages = new Set([...nodeImages, ...nodes.flatMap(({ podImages }) => podImages)]);
    for (const [image, finding] of await check.checkImages([...allImages])) {
      const pullers = nodes.filter((node) => [...node.images, ...node.podImages].includes(image));
      if (nodeImages.has(image)) this.add(finding, namesOf(pullers));
      else this.addForPodImage(image, finding, namesOf(pullers));
    }
  }

  /** A pod's image gets the benefit of the doubt: the pod may avoid these nodes, or bring its own login. */
  private addForPodImage(image: string, finding: ImageFinding, hosts: readonly string[]): void {
    // `run` decides about an image for other architectures when all nodes are checked.
    if (finding.isForOtherArchitectures) {
      const { kind, problem } = finding;
      this.architectureGaps.getOrInsert(image, []).push({ kind, problem, hosts });
    } else if (finding.needsLogin) {
      this.add(unchecked(`${image}, which needs a pod's own login`), hosts);
    } else {
      this.add(finding, hosts);
    }
  }
}

/** Merges the gaps that have the same cause, and separates what is missing from what could not be checked. */
export function mergedGaps(gaps: readonly Gap[]): Gaps {
  const all = groupByNonEmptyKey(gaps, ({ problem }) => problem).map(([problem, same]) => ({
    kind: same.find(({ kind }) => kind !== "unchecked")?.kind ?? "unchecked",
    problem,
    hosts: [...new Set(same.flatMap(({ hosts }) => hosts))].sort(),
  }));
  return {
    missing: all.filter(({ kind }) => kind !== "unchecked"),
    unchecked: all.flatMap(({ kind, ...rest }) => (kind === "unchecked" ? rest : [])),
  };
}

function namesOf(group: readonly AskedHost[]): string[] {
  return group.map(({ probe }) => probe.name);
}

/**
 * Parses what a host has printed about its packages: `source` is apt's complaint about a source, `lacks` a package that no source has,
 * `refused` a reason why apt would not install, and `unchecked` a reason why the host could not try.
 */
function packageFindings(lines: readonly string[], { mirror: { apt } }: Spec): DownloadFinding[] {
  const source = apt ? `${apt.url} ${apt.suite}` : "the package sources";
  const [complaint] = linesAfter("source", lines);
  const reasons = linesAfter("refused", lines).join("; ");
  const findings = linesAfter("lacks", lines).map((name): DownloadFinding => ({
    kind: "package",
    problem: `the package ${name.replace("=", " ")} is missing in ${source}`,
  }));
  if (reasons)
    findings.push({ kind: "conflict", problem: `apt refuses the installation: ${reasons}` });
  const doubts = linesAfter("unchecked", lines).map((why) => `packages, because ${why}`);
  if (complaint !== undefined) {
    const hasMirror = apt !== undefined;
    const hasFindings = findings.length > 0;
    const key = hasMirror && /GPG|PGP|signed/.test(complaint) ? ` with the key ${apt.keyFile}` : "";
    const problem = `apt cannot use ${source}${key}: ${complaint}`;
    // An unusable mirror explains the other findings, and so is reported alone.
    if (hasMirror && hasFindings) return [{ kind: "package", problem }];
    // Without a mirror and without findings, the complaint is dropped, because it may be about a source that the run does not need.
    // With a mirror or with findings, it matters, and is listed among the things that could not be checked.
    if (hasMirror || hasFindings) doubts.push(problem);
  }
  return [...findings, ...doubts.map(unchecked)];
}
