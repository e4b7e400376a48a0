import { mkdirSync } from "node:fs";
import path from "node:path";

import type { BuildContext } from "./recipe";

/** This machine's apt, as a host would use it. */
export interface HostApt {
  /** Runs apt-get. */
  readonly apt: (...args: string[]) => Promise<void>;
  /** The folder into which `install --download-only` downloads. */
  readonly archives: string;
}

/**
 * Prepares this machine's apt with the sources and the installed packages of a host image, and with folders of its own.
 *
 * @param image the folder with the image's rootfs.tar.
 */
export async function hostApt(context: BuildContext, image: string): Promise<HostApt> {
  const at = (name: string): string => path.join(context.scratch, name);
  const [sources, status] = ["./etc/apt/sources.list", "./var/lib/dpkg/status"];
  const archive = path.join(image, "rootfs.tar");
  await context.run("tar", ["-xf", archive, "-C", context.scratch, sources, status]);
  for (const folder of ["lists", "archives"]) {
    mkdirSync(at(`${folder}/partial`), { recursive: true });
  }
  const settings = Object.entries({
    "Dir::Etc::SourceList": at(sources),
    "Dir::Etc::SourceParts": "-",
    "Dir::State::status": at(status),
    "Dir::State::Lists": at("lists"),
    "Dir::Cache": context.scratch,
    "Acquire::Languages": "none",
    "APT::Sandbox::User": "root",
  }).flatMap(([name, value]) => ["-o", `${name}=${value}`]);
  const apt = (...args: string[]): Promise<void> =>
    context.run("apt-get", ["--quiet", "--yes", ...settings, ...args]);
  await apt("update", "--error-on=any");
  return { apt, archives: at("archives") };
}
