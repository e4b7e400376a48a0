import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";

import { versions } from "./build/versions";
import { Failure } from "./failure";
import { checkout, type Lab } from "./lab";
import { run } from "./process";
import { installedPulumi } from "./toolchain/installed";

/**
 * The internet for the hosts of `up --upstream`: the real one, or, for tests with `KUBEADM_HA_UPSTREAM=copy`, the lab's server. The
 * copy does not contain Pulumi's programs, so it is used with the lab's toolchain.
 */
export type Internet = "real" | "copy";

/** A file that exists if `--upstream` was used. It contains which internet. */
function markerFile(lab: Lab): string {
  return path.join(lab.directory, "upstream");
}

/** The internet that `up --upstream` uses in this process. */
export function chosenInternet(): Internet {
  return process.env["KUBEADM_HA_UPSTREAM"] === "copy" ? "copy" : "real";
}

/** Records whether `--upstream` was used for this lab. */
export function setUpstream(lab: Lab, internet: Internet | undefined): void {
  mkdirSync(lab.directory, { recursive: true, mode: 0o700 });
  if (internet === undefined) rmSync(markerFile(lab), { force: true });
  else writeFileSync(markerFile(lab), internet);
}

/** The internet of this lab; undefined without `--upstream`. */
export function upstreamOf(lab: Lab): Internet | undefined {
  try {
    return readFileSync(markerFile(lab), "utf8") === "copy" ? "copy" : "real";
  } catch {
    return undefined;
  }
}

/** Whether this lab's hosts have internet access. */
export function egressAllowed(lab: Lab): boolean {
  return upstreamOf(lab) === "real";
}

/**
 * Prepares this machine for hosts with internet access: checks that Pulumi is installed, and downloads the checksums of etcd's release.
 *
 * @throws Failure if Pulumi is missing.
 */
export async function prepareUpstream(): Promise<void> {
  if (installedPulumi() === undefined) {
    throw new Failure(
      "--upstream needs an installed Pulumi: install it (curl -fsSL https://get.pulumi.com | sh) and check that it is on $PATH",
    );
  }
  const sums = path.join(checkout, ".lab/mirror/etcd-SHA256SUMS");
  const url = `https://github.com/etcd-io/etcd/releases/download/v${versions.etcd}/SHA256SUMS`;
  await run("curl", ["-fsSL", "--max-time", "60", "--create-dirs", "-o", sums, url]);
}
