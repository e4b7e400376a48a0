import { mkdirSync, readdirSync, symlinkSync } from "node:fs";
import path from "node:path";

import type { Recipe } from "../recipe";
import { baseImage } from "./debian";

/**
 * `root/`, what Cilium's agent needs on top of the lab's small Debian: `mount`, and a compiler for BPF. Of the compiler's package it has
 * only the program and its libraries: the linker and the headers that Debian would install with it are three times as large.
 */
export const clang: Recipe = {
  name: "clang",
  inputs: ["build/recipes/clang.ts"],
  needs: [baseImage],
  usual: 20,
  async build(context) {
    const at = (name: string): string => path.join(context.scratch, name);
    const [sources, status] = ["./etc/apt/sources.list", "./var/lib/dpkg/status"];
    const archive = path.join(context.of(baseImage), "rootfs.tar");
    await context.run("tar", ["-xf", archive, "-C", context.scratch, sources, status]);
    for (const folder of ["lists", "archives"]) {
      mkdirSync(at(`${folder}/partial`), { recursive: true });
    }
    // This machine's apt, with the image's sources and installed packages, and with folders of its own.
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
      context.run("apt-get", ["--quiet", "--yes", ...settings, ...args], { cwd: at("archives") });
    await apt("update", "--error-on=any");
    await apt("install", "--download-only", "--no-install-recommends", "libclang-cpp19", "mount");
    await apt("download", "clang-19");

    const root = path.join(context.out, "root");
    // In the image these are links into /usr, which a folder of the same name in this layer would hide.
    for (const folder of ["bin", "lib", "sbin"]) {
      mkdirSync(path.join(root, "usr", folder), { recursive: true });
      symlinkSync(`usr/${folder}`, path.join(root, folder));
    }
    for (const name of readdirSync(at("archives")).filter((one) => one.endsWith(".deb"))) {
      const unpack = `dpkg-deb --fsys-tarfile "$1" | tar -x --keep-directory-symlink --exclude=./usr/share -C "$2"`;
      await context.run("bash", [
        "-o",
        "pipefail",
        "-c",
        unpack,
        "-",
        at(`archives/${name}`),
        root,
      ]);
    }
    symlinkSync("clang-19", path.join(root, "usr/bin/clang"));
  },
};
