// Downloads etcd's release archives into a bundle. Only a cluster with an external etcd needs them.
import { mkdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import path from "node:path";

import { etcdReleases } from "../../../components/render/hosts/packages";
import { etcdChecksumsOf } from "../../../config/checks/localFileProblems";
import { Failure } from "../../../config/common/failure";
import { parseChecksums, type Architecture } from "../../../config/facts/etcdReleases";
import type { Spec } from "../../../config/schema/spec";
import { withProgress } from "../../shared/terminal/progress";
import { sha256OfFile, sizeOf } from "./files";
import { layout, type Manifest } from "./manifest";
import { isDiskFull, isProgramFailure, run } from "./programs";

/**
 * Downloads each archive and its release's SHA256SUMS, unless the bundle has them. The archive must match SHA256SUMS. If the user's
 * `etcd.checksumsFile` has a checksum for the archive, it must match that checksum too.
 *
 * @returns for the bundle's table of contents, each file's URL (`origin`) and its path in the bundle.
 * @throws Failure if a download fails, or a checksum differs.
 */
export async function gatherArchives(
  directory: string,
  urls: readonly string[],
  spec: Spec,
): Promise<Manifest["archives"]> {
  const pathsByUrl = new Map<string, string>();
  // Downloads the file unless the bundle has it, and returns its path. `etcdReleases` is the beginning that all these URLs share.
  const bundleFileFrom = async (url: string): Promise<string> => {
    const name = `${layout.files}/etcd${url.slice(etcdReleases.length)}`;
    const file = path.join(directory, name);
    pathsByUrl.set(url, name);
    const isPresent = sizeOf(file) !== undefined;
    if (!isPresent) await download(url, file);
    return file;
  };
  for (const url of urls) {
    // The name etcd-v3.6.5-linux-amd64.tar.gz gives the release 3.6.5 and the architecture amd64.
    const [, release = "", suffix = ""] = /etcd-v([\d.]+)-linux-(\w+)\.tar\.gz$/.exec(url) ?? [];
    const architecture = suffix as Architecture;
    const sums = await bundleFileFrom(url.replace(/[^/]*$/, "SHA256SUMS"));
    const file = await bundleFileFrom(url);
    const actualDigest = await sha256OfFile(file);
    if (actualDigest !== parseChecksums(readFileSync(sums, "utf8"), release)[architecture]) {
      for (const damaged of [sums, file]) rmSync(damaged);
      throw new Failure(`the copy of ${url} did not fit its SHA256SUMS, so both were deleted`, {
        fix: "run this command again; if that happens again, find out who changes the archive",
      });
    }
    const pinnedDigest = etcdChecksumsOf(spec, release)[architecture];
    if (pinnedDigest !== undefined && pinnedDigest !== actualDigest) {
      throw new Failure(
        `${url} fits its own SHA256SUMS, but etcd.checksumsFile has another checksum`,
        "find out which of the two has changed before you trust the archive",
      );
    }
  }
  return [...pathsByUrl].map(([origin, file]) => ({ origin, file }));
}

/** Downloads a file with curl. An interrupted download resumes where it has ended. */
async function download(url: string, file: string): Promise<void> {
  mkdirSync(path.dirname(file), { recursive: true });
  // curl gives up an attempt after 20 seconds without a connection, or after 60 seconds without data.
  const retryOptions = ["--retry", "3", "--connect-timeout", "20", "--speed-time", "60"];
  const args = ["-fsSL", ...retryOptions, "--continue-at", "-", "--output", `${file}.part`, url];
  try {
    await withProgress(`downloading ${url}`, run("curl", args));
  } catch (error) {
    // Only a failed download gets the advice below, which would be wrong for a full disk.
    if (!isProgramFailure(error) || isDiskFull(error)) throw error;
    throw new Failure(`${url} cannot be downloaded: ${error.message}`, {
      fix: "check etcd.version, and this machine's access to that address; then run this command again",
    });
  }
  renameSync(`${file}.part`, file);
}
