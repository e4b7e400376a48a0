// Asks Kubernetes' package repositories two things for `kubeadm-ha bundle create`: which releases exist, and which images the kubeadm
// of a release needs.
import fs from "node:fs";
import path from "node:path";

import { compare, minor } from "semver";

import { valueAt, type Tree } from "../../../../config/common/tree";
import { kubeadmApi } from "../../../../config/constants/versions";
import { note } from "../../../shared/terminal/print";
import { run } from "../programs";
import { bundleCache, withApt } from "./apt";
import { withoutDependencies } from "./resolve";
import { kubernetesSources } from "./systems";

/** This machine's architecture, not the hosts', because kubeadm is run here. */
const architecture = process.arch === "arm64" ? "arm64" : "amd64";

/**
 * The releases that Kubernetes' repositories have of some minor versions (34 means 1.34), from the oldest to the newest.
 *
 * @throws Failure if a minor version has no repository.
 */
export async function offeredReleases(minors: readonly number[]): Promise<string[]> {
  if (minors.length === 0) return [];
  const table = await withApt(kubernetesSources(minors), architecture, (apt) =>
    apt.run("apt-cache", ["madison", "kubeadm"]),
  );
  // A line of the table looks like "kubeadm | 1.37.2-1.1 | URL Packages", from which this takes 1.37.2.
  return [...new Set(table.match(/(?<=\| +)\d+\.\d+\.\d+(?=-)/g))].sort(compare);
}

/**
 * Returns the images that the kubeadm of a version needs. etcd's image is always among them, whatever the cluster's topology. To find
 * them, that kubeadm is downloaded into the user's cache, and run.
 *
 * @param cluster the user's part of the ClusterConfiguration.
 */
export async function kubeadmImagesOf(version: string, cluster: Tree): Promise<string[]> {
  const unpacked = path.join(bundleCache(), `kubeadm-${version}-${architecture}`);
  fs.mkdirSync(bundleCache(), { recursive: true, mode: 0o700 });
  // kubeadm is unpacked in a scratch directory and then renamed, so that an interrupted download leaves no broken copy in the cache.
  const scratch = fs.mkdtempSync(`${unpacked}.partial-`);
  const inScratch = (name: string): string => path.join(scratch, name);
  try {
    if (!fs.existsSync(unpacked)) {
      await withApt(kubernetesSources([minor(version)]), architecture, async (apt) => {
        for (const { origin, sha256 } of await withoutDependencies(apt, `kubeadm=${version}-*`)) {
          note(`downloading kubeadm ${version}, to ask it for its images`);
          await apt.download(origin, inScratch("kubeadm.deb"), sha256);
        }
      });
      await run("dpkg-deb", ["--extract", inScratch("kubeadm.deb"), inScratch("root")]);
      fs.renameSync(inScratch("root"), unpacked);
    }
    fs.writeFileSync(inScratch("config.json"), JSON.stringify(configurationOf(version, cluster)));
    const args = ["config", "images", "list", "--config", inScratch("config.json")];
    return (await run(path.join(unpacked, "usr/bin/kubeadm"), args)).trim().split("\n");
  } finally {
    fs.rmSync(scratch, { recursive: true, force: true });
  }
}

/** A ClusterConfiguration with only the settings that name images, because others may be written for another version of kubeadm's API. */
function configurationOf(version: string, cluster: Tree): Tree {
  const { imageRepository, dns, proxy } = cluster;
  const local = {
    imageRepository: valueAt(cluster, "etcd.local.imageRepository"),
    imageTag: valueAt(cluster, "etcd.local.imageTag"),
  };
  return {
    apiVersion: `kubeadm.k8s.io/${kubeadmApi(version)}`,
    kind: "ClusterConfiguration",
    kubernetesVersion: `v${version}`,
    imageRepository,
    dns,
    proxy,
    etcd: { local },
  };
}
