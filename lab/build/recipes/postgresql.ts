import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";

import { hostApt } from "../hostApt";
import type { BuildContext, Recipe } from "../recipe";
import { baseImage } from "./debian";

/** The major version of Debian 12's PostgreSQL. */
export const postgresqlVersion = "15";

/** The folder of its programs, in an image and in the result of {@link postgresql}. */
export const postgresqlPrograms = `/usr/lib/postgresql/${postgresqlVersion}/bin`;

/** The folder of the libraries that the base image lacks, likewise. */
export const postgresqlLibraries = "/usr/lib";

/** CloudNativePG runs PostgreSQL with these ids, and initdb needs a name for them. */
const accounts = {
  "etc/passwd": "postgres:x:26:26::/var/lib/postgresql:/bin/bash\n",
  "etc/group": "postgres:x:26:\n",
};

/** The files that the base image needs to run Debian's PostgreSQL. Its JIT compiler is left out, whose LLVM is larger than all the rest. */
export const postgresql: Recipe = {
  name: "postgresql",
  inputs: ["build/recipes/postgresql.ts", "build/hostApt.ts"],
  needs: [baseImage],
  usual: 20,
  async build(context) {
    const root = path.join(context.scratch, "root");
    mkdirSync(root);
    await context.run("tar", ["-xf", path.join(context.of(baseImage), "rootfs.tar"), "-C", root]);
    const inBase = new Set(await libraryNames(context, root));
    await unpackPackages(context, root);

    const own = path.dirname(postgresqlPrograms);
    for (const folder of [own, "/usr/share/postgresql", "/usr/share/zoneinfo"]) {
      cpSync(path.join(root, folder), path.join(context.out, folder), {
        recursive: true,
        verbatimSymlinks: true,
        // zoneinfo/posix only has links to folders, which the listing for a layer would follow.
        filter: (file) => !/\/(bitcode|llvmjit.*|zoneinfo\/posix)$/.test(file),
      });
    }
    const ldd = `ldd ${postgresqlPrograms}/* ${own}/lib/*.so`;
    const loaded = await context.capture("chroot", [root, "sh", "-c", ldd]);
    const missing = [...new Set(loaded.match(/(?<==> )\/\S+/g))]
      .filter((file) => !inBase.has(path.basename(file)))
      .map((file) => path.join(root, file));
    const libraries = path.join(context.out, postgresqlLibraries);
    await context.run("cp", ["--dereference", ...missing, libraries]);

    mkdirSync(path.join(context.out, "etc"));
    for (const [file, line] of Object.entries(accounts)) {
      const others = readFileSync(path.join(root, file), "utf8").replace(/^\w+:.:26:.*\n/m, "");
      writeFileSync(path.join(context.out, file), others + line);
    }
  },
};

async function libraryNames(context: BuildContext, root: string): Promise<readonly string[]> {
  const found = await context.capture("find", [root, "-name", "*.so*", "-printf", "%f\\n"]);
  return found.split("\n");
}

/** The packages' scripts do not run: they would create and start a database. */
async function unpackPackages(context: BuildContext, root: string): Promise<void> {
  const { apt, archives } = await hostApt(context, context.of(baseImage));
  const server = `postgresql-${postgresqlVersion}`;
  await apt("install", "--download-only", "--no-install-recommends", server);
  const unpack = 'dpkg-deb --fsys-tarfile "$0" | tar -x --keep-directory-symlink -C "$1"';
  for (const name of readdirSync(archives)) {
    if (!name.endsWith(".deb") || /^(libllvm|libz3)/.test(name)) continue;
    await context.run("bash", ["-o", "pipefail", "-c", unpack, path.join(archives, name), root]);
  }
}
