import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";

import { packDeb } from "../debPackage";
import { hostApt } from "../hostApt";
import { packageList } from "../packageList";
import type { Recipe } from "../recipe";
import { systems, ubuntuLike, type System } from "../systems";
import { containerdPackage } from "./containerdPackages";
import { hostImage } from "./debian";

const own = "build/recipes/ubuntuLike.ts";
const debian = hostImage(systems[0]);

/**
 * The host that imitates Ubuntu 24.04: `rootfs.tar`, the lab's Debian 12 with the packages and files of ubuntu-like/; and the package of
 * its C library, for {@link securityUpdate}. The packages that Debian 12 hosts install later also fit this host.
 */
export const ubuntuLikeImage: Recipe = {
  name: `host-image-${ubuntuLike.name}`,
  inputs: [own, "build/hostApt.ts", "build/packageList.ts", "ubuntu-like"],
  needs: [debian],
  usual: 50,
  async build(context) {
    const at = (name: string): string => path.join(context.lab, "ubuntu-like", name);
    const { apt, archives } = await hostApt(context, context.of(debian));
    const names = packageList(at("packages.txt"));
    await apt("install", "--download-only", "--no-install-recommends", ...names);
    await apt("download", "libc6");

    const root = path.join(context.scratch, "root");
    mkdirSync(root);
    const tar = (mode: string, folder: string, ...members: string[]): Promise<void> =>
      context.run("tar", [
        ...[mode, "--file", path.join(folder, "rootfs.tar"), "-C", root],
        ...["--numeric-owner", "--xattrs", "--xattrs-include=*", ...members],
      ]);
    await tar("--extract", context.of(debian));
    // What it mounts below the new system ends with it.
    const alone = ["--mount", "--propagation", "private"];
    await context.run("unshare", [...alone, at("customize.sh"), root, at("files"), archives]);
    await tar("--create", context.out, ".");
  },
};

/** The recipe of any system's `rootfs.tar`. */
export function imageOf(system: System): Recipe {
  return system === ubuntuLike ? ubuntuLikeImage : hostImage(system);
}

/** A security update for that host: its libc6 and its containerd, with the same files and a higher revision. */
export const securityUpdate: Recipe = {
  name: "security-update",
  inputs: [own, "build/debPackage.ts"],
  needs: [ubuntuLikeImage, containerdPackage],
  async build(context) {
    for (const folder of [context.of(ubuntuLikeImage), context.of(containerdPackage)]) {
      for (const file of readdirSync(folder).filter((name) => name.endsWith(".deb"))) {
        const root = path.join(context.scratch, file);
        await context.run("dpkg-deb", ["--raw-extract", path.join(folder, file), root]);
        const control = path.join(root, "DEBIAN/control");
        const text = readFileSync(control, "utf8");
        writeFileSync(control, text.replace(/^Version: .*/m, "$&+security1"));
        await packDeb(context, root);
      }
    }
  },
};
