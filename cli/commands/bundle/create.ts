// `kubeadm-ha bundle create`: fills a directory with all that a site without internet access needs for a cluster: packages, images, etcd's
// archives, charts, and Pulumi's plugins. Its manifest.json lists every file with its digest.
import { existsSync, mkdirSync, readdirSync } from "node:fs";
import path from "node:path";

import { dump } from "js-yaml";
import { lt } from "semver";

import { Failure } from "../../../config/common/failure";
import { jsonText } from "../../../config/common/json";
import { sha256Of } from "../../../config/common/sha256";
import { chartsOf } from "../../../config/facts/charts";
import type { Architecture } from "../../../config/facts/etcdReleases";
import { areImagesKnown } from "../../../config/facts/kubeadmImages";
import { readLocalFile } from "../../../config/sources/readLocalFile";
import { unknownReleaseWarning } from "../../shared/downloads/downloads";
import { packageVersion } from "../../shared/terminal/packageDirectory";
import { print, warn } from "../../shared/terminal/print";
import { withProgress } from "../../shared/terminal/progress";
import { minorsBetween, requireOnTheWay, versionsOnRoute } from "../../shared/versions/route";
import { gatherArchives } from "./archives";
import { gatherCharts } from "./charts";
import { contentsOf, purposeOf, sizeText, title } from "./contents";
import { listFiles, prune, sumsOf, writeTexts } from "./files";
import { gatherImages, requireImages } from "./images/gather";
import { layout, readManifest, type Manifest } from "./manifest";
import { bundleNeedsOf } from "./needs";
import { gatherPackages, packagePrograms } from "./packages/gather";
import { kubeadmImagesOf, offeredReleases } from "./packages/kubernetes";
import { isDiskFull, requirePrograms } from "./programs";
import { gatherForPulumi } from "./pulumiMachine";
import { serveFiles, servePackages } from "./serve/files";
import { readBundleSettings, type BundleSettings, type SourceOptions } from "./source";

/** The options of `kubeadm-ha bundle create`. Its help describes them. */
export interface CreateOptions extends SourceOptions {
  readonly system: string;
  readonly architecture?: readonly Architecture[];
  readonly upgradeTo?: string;
  readonly via?: readonly string[];
  readonly image?: readonly string[];
  readonly package?: readonly string[];
  readonly archive?: string;
  readonly keyring?: string;
}

/**
 * Creates or completes a bundle. The manifest is written last, so an interruption leaves the previous bundle valid.
 *
 * @throws Failure
 */
export async function createBundle(directory: string, options: CreateOptions): Promise<void> {
  const source = await readBundleSettings(options);
  if (source === undefined) {
    throw new Failure("there is no Pulumi.yaml in this directory or above", {
      fix: "run this command in the project's directory, or copy Pulumi.yaml, index.js and the stack file here; for a cluster that has no stack file yet, use --settings",
    });
  }
  requirePrograms([...packagePrograms, "curl", "skopeo", "tar"]);
  try {
    const manifest = await fillBundle(path.resolve(directory), source, options);
    const { apt, images, charts, pulumi } = manifest;
    const counts = `packages: ${apt.packages.length}, images: ${images.length}, charts: ${charts.length}, size: ${sizeText(manifest)}`;
    const lines = [
      `${directory} has the bundle for ${purposeOf(manifest)}.`,
      `  ${counts}; ${layout.contents} lists everything`,
      `At the site, Pulumi's machine must be ${pulumi.platform}, and also needs:`,
      ...pulumi.needs.map((need) => `  ${need}`),
    ];
    print(...lines);
  } catch (error) {
    if (!isDiskFull(error)) throw error;
    throw new Failure(
      `a disk is full, so the bundle ${directory} is not finished: ${(error as Error).message.trim().split("\n").at(-1)}`,
      "make room, and run this command again; it keeps what it has downloaded",
    );
  }
}

/** Downloads all that the directory lacks, and then writes its manifest. */
async function fillBundle(
  directory: string,
  source: BundleSettings,
  options: CreateOptions,
): Promise<Manifest> {
  const startTime = Date.now();
  const { spec, passwords, planned } = source;
  const previous = openBundle(directory);
  // An option that is not given keeps its value from the previous bundle in this directory.
  const listedArchitectures = options.architecture ?? previous?.architectures ?? ["amd64" as const];
  const architectures = [...new Set(listedArchitectures)].sort();
  // These are the images and packages that the user wants besides those that the settings require. The manifest calls them `further`.
  const extras = {
    images: [...(options.image ?? previous?.further.images ?? [])],
    packages: [...(options.package ?? previous?.further.packages ?? [])],
  };
  const logins = { registries: spec.registries, passwords };
  // New values of `--image` are checked first, so that a typo fails before the long downloads.
  const newExtraImages = extras.images.filter((image) => !previous?.further.images.includes(image));
  await requireImages(newExtraImages, architectures, logins);
  const kubernetesVersions = await kubernetesVersionsOf(spec.kubernetes.version, options);
  const needs = bundleNeedsOf(source, kubernetesVersions, architectures);

  const { repository, files: packageFiles } = await gatherPackages(
    directory,
    {
      system: options.system,
      architectures,
      kubernetes: kubernetesVersions,
      kubelets: needs.kubelets,
      names: [...new Set([...needs.packages, ...servePackages, ...extras.packages])],
      ...(options.archive !== undefined && { archive: options.archive }),
      ...(options.keyring !== undefined && { keyring: path.resolve(options.keyring) }),
    },
    previous?.apt,
  );
  const imageReferences = new Set([...needs.images, ...extras.images]);
  // For a release whose images kubeadm-ha does not know, that release's own kubeadm is downloaded and asked.
  for (const version of kubernetesVersions.filter((release) => !areImagesKnown(release))) {
    for (const image of await kubeadmImagesOf(version, spec.kubernetes.cluster))
      imageReferences.add(image);
  }
  const { images, files: imageFiles } = await gatherImages(
    directory,
    [...imageReferences],
    architectures,
    logins,
    previous?.images ?? [],
  );
  const archives = await gatherArchives(directory, needs.archives, spec);
  const charts = await gatherCharts(directory, source);
  const pulumi = await gatherForPulumi(directory, chartsOf(spec).length > 0, previous);

  const contents = {
    version: 1 as const,
    createdBy: packageVersion(),
    system: options.system,
    architectures,
    kubernetes: kubernetesVersions,
    further: extras,
    apt: repository,
    images,
    archives,
    charts,
    pulumi,
  };
  const otherFiles = [...archives, ...charts, ...pulumi.plugins].map(({ file }) => file);
  const fileNames = [...packageFiles, ...imageFiles, ...otherFiles, pulumi.project];
  const listing = listFiles(directory, fileNames, previous?.files ?? {}, startTime);
  const files = await withProgress("computing the digests", listing);
  const generatedFiles = {
    ...serveFiles(contents),
    // For a cluster that has no stack file yet, the bundle carries the settings for `kubeadm-ha init` to the site.
    ...(planned && { [layout.settings]: dump(planned.settings) }),
  };
  const manifest = finishBundle(directory, { ...contents, files }, generatedFiles);
  // Each warning says why the list of images may be incomplete. An unknown release is no reason here: its kubeadm was asked above.
  const obsoleteWarnings = kubernetesVersions.map(unknownReleaseWarning);
  for (const warning of needs.warnings) {
    if (!obsoleteWarnings.includes(warning)) warn(`${warning}, with --image`);
  }
  return manifest;
}

/** Returns the cluster's version of Kubernetes, and then the versions through which `kubeadm-ha upgrade` will take the cluster. */
async function kubernetesVersionsOf(
  from: string,
  { upgradeTo, via = [] }: CreateOptions,
): Promise<string[]> {
  if (upgradeTo === undefined && via.length > 0)
    throw new Failure("--via is only for an upgrade", "add --upgrade-to");
  if (upgradeTo === undefined || upgradeTo === from) return [from];
  if (lt(upgradeTo, from)) {
    throw new Failure(
      `--upgrade-to ${upgradeTo} is older than kubernetes.version, which is ${from}`,
      "keep the version that the cluster has in the stack file, and name a later one",
    );
  }
  requireOnTheWay(via, upgradeTo);
  // This command does not read the cluster's state, so it assumes that the cluster has the stack file's version, and no unfinished upgrade.
  const position = { verified: from, begun: undefined };
  const minors = minorsBetween(position, upgradeTo);
  const offered = await offeredReleases(minors);
  return [from, ...versionsOnRoute(position, upgradeTo, { via, offered })];
}

/**
 * Checks that a directory is a bundle, or marks it as a bundle if it is new or empty.
 *
 * @returns the previous manifest, if there is one.
 * @throws Failure if the directory has other content.
 */
function openBundle(directory: string): Manifest | undefined {
  mkdirSync(directory, { recursive: true });
  // A bundle is recognized by the title in its CONTENTS.md, which is written before anything is downloaded.
  const contents = readLocalFile(path.join(directory, layout.contents)) ?? "";
  if (!contents.startsWith(`${title}\n`)) {
    // The root of a USB disk may have hidden files, lost+found and "System Volume Information", which do not count.
    const [other] = readdirSync(directory).filter(
      (name) => !/^(\.|lost\+found$|System Vol)/.test(name),
    );
    if (other !== undefined) {
      throw new Failure(`${directory} is no bundle, and has ${other}; nothing was changed`, {
        fix: "name a new or an empty directory",
      });
    }
    writeTexts(directory, { [layout.contents]: `${title}\n\nThis bundle is not finished.\n` });
  }
  return existsSync(path.join(directory, layout.manifest)) ? readManifest(directory) : undefined;
}

/** Writes the generated files, the manifest, CONTENTS.md and SHA256SUMS, and deletes the files that only the previous bundle needed. */
function finishBundle(
  directory: string,
  draft: Manifest,
  generatedFiles: Record<string, string>,
): Manifest {
  const files = { ...draft.files };
  for (const [name, text] of Object.entries(generatedFiles))
    files[name] = { bytes: Buffer.byteLength(text), sha256: sha256Of(text) };
  const manifest = { ...draft, files };
  const listings: Record<string, string> = {
    [layout.contents]: contentsOf(manifest),
    [layout.manifest]: jsonText(manifest),
  };
  const sums = sumsOf(manifest, (name) => listings[name] ?? "");
  writeTexts(directory, { ...generatedFiles, [layout.sums]: sums, ...listings });
  prune(directory, manifest);
  return manifest;
}
