// Downloads the Debian packages for `kubeadm-ha bundle create`, with their dependencies, and lays them out as a signed apt repository.
import fs from "node:fs";
import path from "node:path";

import { kubernetesPackages } from "../../../../components/render/hosts/packages";
import { writeToCache } from "../../../../config/charts/cache";
import { Failure } from "../../../../config/common/failure";
import { sha256Of } from "../../../../config/common/sha256";
import { readLocalFile } from "../../../../config/sources/readLocalFile";
import { note } from "../../../shared/terminal/print";
import { withProgress } from "../../../shared/terminal/progress";
import { sha256OfFile } from "../files";
import { layout, type BundledRepository } from "../manifest";
import type { Program } from "../programs";
import { withApt, type Apt } from "./apt";
import { withDependencies, type ResolvedPackage } from "./resolve";
import { hasIndex, indexFiles, writeIndex } from "./signedIndex";
import { sourcesOf, type WantedPackages } from "./systems";

/** The programs that the code in this directory runs. */
export const packagePrograms: readonly Program[] = [
  "apt-get",
  "apt-cache",
  "dpkg-deb",
  "gpg",
  "gpg-agent",
  "gpgconf",
];

/**
 * Downloads the packages that the bundle lacks, and signs an index of them.
 *
 * @param previous the repository from the last `bundle create` in this directory. Its index and key stay if the packages are the same.
 * @returns the repository, and its files relative to the bundle's directory.
 */
export async function gatherPackages(
  directory: string,
  wanted: WantedPackages,
  previous: BundledRepository | undefined,
): Promise<{ repository: BundledRepository; files: string[] }> {
  const { system, architectures } = wanted;
  const groups = groupsOf(wanted);
  // The previous bundle's signed index, InRelease, was written after all its packages had been checked. So its time is that of the check.
  const checkedAt =
    previous && modifiedAt(path.join(directory, layout.apt, previous.suite, "InRelease"));
  const packageByPath = new Map<string, ResolvedPackage>();
  for (const architecture of architectures) {
    await withApt(sourcesOf(wanted, architecture), architecture, async (apt) => {
      for (const entry of await resolveCached(apt, groups)) {
        const poolPath = `pool/${system}/${fileNameOf(entry)}`;
        // A package of the architecture "all" comes up once for each architecture.
        if (packageByPath.has(poolPath)) continue;
        packageByPath.set(poolPath, entry);
        const file = path.resolve(directory, layout.apt, poolPath);
        if (await isUndamaged(file, entry, checkedAt ?? 0)) continue;
        note(`downloading ${entry.name} ${entry.version} (${entry.architecture})`);
        fs.mkdirSync(path.dirname(file), { recursive: true });
        await apt.download(entry.origin, file, entry.sha256);
      }
    });
  }

  const sorted = [...packageByPath].sort(([a], [b]) => (a < b ? -1 : 1));
  const indexText = sorted.map(([poolPath, { record }]) => paragraphFor(poolPath, record)).join("");
  // Each new index is signed with a new key, which users must put into their stack files. So an unchanged index is kept.
  const { suite, fingerprint } =
    previous !== undefined && (await hasIndex(directory, previous, indexText))
      ? previous
      : await writeIndex(directory, system, architectures, indexText);
  const packages = sorted.map(([poolPath, { name, version, architecture, origin }]) => {
    return { name, version, architecture, origin, file: `${layout.apt}/${poolPath}` };
  });
  const index = indexFiles.map((name) => `${layout.apt}/${suite}/${name}`);
  return {
    repository: { suite, fingerprint, packages },
    files: [...index, ...packages.map(({ file }) => file)],
  };
}

/**
 * Returns apt's arguments for each group of packages that a host installs together: the packages without a version, those of each
 * Kubernetes release, and each older kubelet that a worker pool keeps. `kubelet=1.37.2-*` matches any revision, such as 1.37.2-1.1.
 */
function groupsOf({ names, kubernetes, kubelets }: WantedPackages): string[][] {
  const wrong = names.find((name) => !/^[a-z\d][a-z\d+.-]*[a-z\d+]$/.test(name));
  if (wrong !== undefined) {
    throw new Failure(`"${wrong}" is no name of a package`, "give the name without a version");
  }
  return [
    [...new Set(names)].sort(),
    ...kubernetes.map((version) => kubernetesPackages.map((name) => `${name}=${version}-*`)),
    ...kubelets.map((version) => [`kubelet=${version}-*`]),
  ];
}

/** Lists the groups' packages and their dependencies. That takes seconds, so the result is cached until groups or apt's sources change. */
async function resolveCached(apt: Apt, groups: readonly string[][]): Promise<ResolvedPackage[]> {
  const file = path.join(apt.cache, "resolved");
  // The file has two lines: the cache key, and the result as JSON.
  const cacheKey = sha256Of(JSON.stringify([apt.state, groups]));
  const [cachedKey, cachedJson] = readLocalFile(file)?.split("\n") ?? [];
  if (cachedKey === cacheKey && cachedJson !== undefined)
    return JSON.parse(cachedJson) as ResolvedPackage[];
  const packages = await withProgress("resolving dependencies", withDependencies(apt, groups));
  writeToCache(file, Buffer.from(`${cacheKey}\n${JSON.stringify(packages)}`));
  return packages;
}

function fileNameOf({ name, version, architecture, sha256 }: ResolvedPackage): string {
  // Each minor version of Kubernetes builds these two packages anew under the same version. The digest keeps the builds' names apart.
  const build = ["cri-tools", "kubernetes-cni"].includes(name) ? `.${sha256.slice(0, 8)}` : "";
  // As in Debian's archive, the name leaves out the version's epoch: the "1:" of 1:2.8.5.
  return `${name}_${version.replace(/^\d+:/, "")}_${architecture}${build}.deb`;
}

/**
 * Rewrites a package's paragraph from the upstream index for our index, with our path. Ubuntu's phasing, which holds an update back on
 * some machines, is dropped: a host that installs from the bundle has no other version to take.
 */
function paragraphFor(poolPath: string, upstreamParagraph: string): string {
  const kept = upstreamParagraph
    .split("\n")
    .filter((line) => !/^(Filename|Phased-Update-Percentage):/.test(line));
  return `${kept.join("\n")}\nFilename: ${poolPath}\n\n`;
}

function modifiedAt(file: string): number | undefined {
  return fs.statSync(file, { throwIfNoEntry: false })?.mtimeMs;
}

/** Whether a package's file is undamaged. @param checkedAt when the files were last found whole. Only a newer file is hashed again. */
async function isUndamaged(
  file: string,
  { bytes, sha256 }: ResolvedPackage,
  checkedAt: number,
): Promise<boolean> {
  const found = fs.statSync(file, { throwIfNoEntry: false });
  if (found?.size !== bytes) return false;
  if (found.mtimeMs < checkedAt) return true;
  return (await sha256OfFile(file)) === sha256;
}
