// Finds the "gaps" of a planned run: the packages, images and archives that it would download, and that its hosts cannot get, for example
// because a mirror lacks them. The hosts themselves are asked, for `kubeadm-ha plan --live` and `kubeadm-ha upgrade`.
import { satisfies } from "semver";

import type { Downloaders } from "../../../components/plan/downloads";
import { groupBy } from "../../../components/plan/groupBy";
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
import { ImageCheck, isAbsent } from "./images";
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

/** A run, and the means to ask its hosts. */
export interface Site extends Downloaders {
  readonly spec: Spec;
  readonly hosts: Pick<StackHosts, "run">;
  /** The passwords of `registries` that may be sent to a host. */
  passwordsFor(host: string): RegistryPasswords;
  /** The images that are only pulled when a pod starts: those of add-ons, and of the user's own pod network. */
  readonly podImages: readonly string[];
}

/** A host that has answered, with the images that it lacks. */
interface AskedHost extends Pick<HostDownloads, "images" | "archives"> {
  readonly probe: HostProbe;
  readonly architecture: string;
  readonly isNode: boolean;
  /** The version of the host's containerd; empty on a new host. */
  readonly containerd: string;
  readonly podImages: readonly string[];
  /** The URL and the size of each package that the host would download. */
  readonly files: readonly string[];
}

/** Asks each host which packages it would install. Then one host of each architecture checks the files and images for all of them. */
export async function findGaps(site: Site): Promise<Gap[]> {
  const { spec, prepared, withNewPods } = site;
  const gaps: Gap[] = [];
  const add = (finding: DownloadFinding | undefined, hosts: readonly string[]): void => {
    if (finding) gaps.push({ kind: finding.kind, problem: finding.problem, hosts });
  };
  const orUnchecked = async (hosts: readonly string[], work: Promise<unknown>): Promise<void> => {
    const result = await work.catch(asFailure);
    if (result instanceof Failure) add(unchecked(result.problem.split("\n")[0] ?? ""), hosts);
  };

  const answers = new Map<HostEntry, AskedHost>();
  const entries = hostEntriesOf(spec).filter(({ host }) =>
    [...prepared, ...withNewPods].includes(host.name),
  );
  await inPool(entries, (entry) => orUnchecked([entry.host.name], askHost(entry)));
  const asked = entries.flatMap((entry) => answers.get(entry) ?? []);
  const groups = groupBy(asked, ({ architecture }) => architecture).map(([, group]) => group);
  // These findings say that an add-on's image is only built for other processors. They are collected by image, and judged below.
  const forOtherProcessors = new Map<string, Gap[]>();
  for (const group of groups) {
    const nodes = group.filter(({ isNode }) => isNode);
    await orUnchecked(namesOf(group), askFiles(group, "files", packageFileFinding));
    await orUnchecked(namesOf(group), askFiles(group, "archives", archiveFinding));
    await orUnchecked(namesOf(nodes), askImages(nodes));
  }
  // An add-on may choose its nodes by their processor, so one node that can run it is enough.
  const nodeCount = hostEntriesOf(spec).filter(({ role }) => isKubernetesNode(role)).length;
  for (const found of forOtherProcessors.values())
    if (found.flatMap(({ hosts }) => hosts).length === nodeCount) gaps.push(...found);
  const { version } = spec.kubernetes;
  if (!areImagesKnown(version) && asked.some(({ images }) => images.length > 0))
    add(unchecked(`whether Kubernetes ${version} needs other tags of etcd, CoreDNS and pause`), []);
  return gaps;

  async function askHost(entry: HostEntry): Promise<void> {
    const { name } = entry.host;
    const probe = new HostProbe(name, spec, site.hosts);
    const needs = hostDownloadsOf(entry, spec, site.intermediate);
    const isPrepared = prepared.includes(name);
    const lines = await probe.ask("host", isPrepared ? needs.packages : [], needs.sources);
    for (const finding of packageFindings(lines, spec)) add(finding, [name]);
    const architecture = linesAfter("architecture", lines)[0] ?? "";
    const present = linesAfter("has", lines);
    const lacks = (image: string): boolean => isAbsent(image, present);
    answers.set(entry, {
      probe,
      architecture,
      isNode: isKubernetesNode(entry.role),
      containerd: linesAfter("containerd", lines)[0] ?? "",
      files: linesAfter("file", lines),
      images: isPrepared ? needs.images.filter(lacks) : [],
      podImages: withNewPods.includes(name) ? site.podImages.filter(lacks) : [],
      archives: needs.archives.filter(
        (url) =>
          url.endsWith(`-${architecture}.tar.gz`) && !present.includes(url.split("/").at(-2) ?? ""),
      ),
    });
  }

  async function askFiles(
    group: readonly AskedHost[],
    list: "files" | "archives",
    findingOf: typeof packageFileFinding,
  ): Promise<void> {
    const first = group.find((host) => host[list].length > 0);
    if (first === undefined) return;
    const all = [...new Set(group.flatMap((host) => host[list]))];
    const findings = await Promise.all(all.map((file) => findingOf(first.probe, file, spec)));
    for (const [i, file] of all.entries())
      add(findings[i], namesOf(group.filter((host) => host[list].includes(file))));
  }

  async function askImages(nodes: readonly AskedHost[]): Promise<void> {
    const passwordsOf = ({ probe }: AskedHost): RegistryPasswords => site.passwordsFor(probe.name);
    // The best node to ask is one that may get the registries' passwords, and then one that has containerd.
    const ranked = [...nodes.filter(({ containerd }) => containerd !== ""), ...nodes];
    const first = ranked.find((node) => Object.keys(passwordsOf(node)).length > 0) ?? ranked[0];
    if (first === undefined) return;
    const check = new ImageCheck(first.probe, first.architecture, spec, passwordsOf(first));
    const getsTokens = nodes.every(({ containerd }) => satisfies(containerd, ">=2.1"));
    for (const finding of await check.ofServers(getsTokens)) add(finding, namesOf(nodes));
    const nodeImages = new Set(nodes.flatMap(({ images }) => images));
    const all = new Set([...nodeImages, ...nodes.flatMap(({ podImages }) => podImages)]);
    for (const [image, finding] of await check.ofImages([...all])) {
      const { kind, problem } = finding;
      const hosts = namesOf(
        nodes.filter((node) => [...node.images, ...node.podImages].includes(image)),
      );
      if (nodeImages.has(image)) add(finding, hosts);
      else if (finding.isForOthers)
        forOtherProcessors.set(image, [
          ...(forOtherProcessors.get(image) ?? []),
          { kind, problem, hosts },
        ]);
      else if (finding.needsLogin) add(unchecked(`${image}, which needs a pod's own login`), hosts);
      else add(finding, hosts);
    }
  }
}

/** Merges the gaps that have the same cause, and separates what is missing from what could not be checked. */
export function mergedGaps(gaps: readonly Gap[]): Gaps {
  const all = groupBy(gaps, ({ problem }) => problem).map(([problem, same]) => ({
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

/** Parses what a host has printed about its packages. If apt cannot use the mirror, only that is reported, because it explains the rest. */
function packageFindings(lines: readonly string[], { mirror: { apt } }: Spec): DownloadFinding[] {
  const source = apt ? `${apt.url} ${apt.suite}` : "the package sources";
  const [complaint] = linesAfter("source", lines);
  const reasons = linesAfter("refused", lines).join("; ");
  const findings: DownloadFinding[] = [
    ...linesAfter("lacks", lines).map((name) => ({
      kind: "package" as const,
      problem: `the package ${name.replace("=", " ")} is missing in ${source}`,
    })),
    ...(reasons
      ? [{ kind: "conflict" as const, problem: `apt refuses the installation: ${reasons}` }]
      : []),
  ];
  const doubts = linesAfter("unchecked", lines).map((why) => `packages, because ${why}`);
  if (complaint !== undefined) {
    const key = apt && /GPG|PGP|signed/.test(complaint) ? ` with the key ${apt.keyFile}` : "";
    const problem = `apt cannot use ${source}${key}: ${complaint}`;
    if (apt && findings.length > 0) return [{ kind: "package", problem }];
    // Without a mirror, a host may have sources that the run does not need.
    if (apt || findings.length > 0) doubts.push(problem);
  }
  return [...findings, ...doubts.map(unchecked)];
}
