import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";

import { Failure } from "../../failure";
import { install, makeDeb } from "../debPackage";
import type { BuildContext, Recipe } from "../recipe";
import { systems } from "../systems";
import { versions } from "../versions";
import { containerd, containerdPrograms } from "./containerd";
import { hostImage } from "./debian";

const inputs = [
  "build/recipes/containerdPackages.ts",
  "build/debPackage.ts",
  "packages/containerd",
];
const Homepage = "https://containerd.io";

// Docker's build prints its version with a "v", and Ubuntu's without.
const ubuntus = containerd(versions.containerd, versions.containerd);
const dockers = containerd(versions.containerdIo, `v${versions.containerdIo}`);

/** The package `containerd`, laid out like Ubuntu's: it has no configuration file, and uses the system's runc. */
export const containerdPackage: Recipe = {
  name: `containerd-package-${versions.containerd}`,
  inputs,
  needs: [ubuntus],
  build: (context) =>
    makeDeb(context, {
      name: "containerd",
      version: `${versions.containerd}-0ubuntu1~lab`,
      description: "Daemon to control runc",
      fields: { Homepage, Depends: "runc" },
      files: (root) => addContainerd(context, ubuntus, root),
    }),
};

/**
 * The package `containerd.io`, laid out like Docker's: it replaces the system's containerd and runc, and its configuration file turns off
 * the plugin that Kubernetes needs. Its runc is that of Debian 12.
 */
export const containerdIoPackage: Recipe = {
  name: `containerd-io-package-${versions.containerdIo}`,
  inputs,
  needs: [dockers, hostImage(systems[0])],
  async build(context) {
    const runc = await debianRunc(context);
    const replaced = "containerd, runc";
    await makeDeb(context, {
      name: "containerd.io",
      version: `${versions.containerdIo}-1~lab`,
      description: "An open and reliable container runtime",
      fields: {
        ...{ Homepage, Depends: "libc6, libseccomp2" },
        ...{ Provides: replaced, Conflicts: replaced, Replaces: replaced },
      },
      files(root) {
        addContainerd(context, dockers, root);
        install(runc, path.join(root, "usr/bin/runc"), 0o755);
        const settings = "/etc/containerd/config.toml";
        mkdirSync(path.dirname(path.join(root, settings)), { recursive: true });
        writeFileSync(path.join(root, settings), 'disabled_plugins = ["cri"]\n');
        writeFileSync(path.join(root, "DEBIAN/conffiles"), `${settings}\n`);
      },
    });
  },
};

/** Adds the programs, the unit and the maintainer scripts to a package's root folder. */
function addContainerd(context: BuildContext, release: Recipe, root: string): void {
  const built = (name: string): string => path.join(context.of(release), name);
  for (const program of containerdPrograms) {
    install(built(program), path.join(root, "usr/bin", program), 0o755);
  }
  const units = path.join(root, "lib/systemd/system");
  mkdirSync(units, { recursive: true });
  const unit = readFileSync(built("containerd.service"), "utf8");
  writeFileSync(
    path.join(units, "containerd.service"),
    unit.replaceAll("/usr/local/bin/", "/usr/bin/"),
  );
  for (const script of ["postinst", "prerm", "postrm"]) {
    const from = path.join(context.lab, "packages/containerd", script);
    install(from, path.join(root, "DEBIAN", script), 0o755);
  }
}

/** Unpacks Debian's package runc. @returns the program's path. */
async function debianRunc(context: BuildContext): Promise<string> {
  const packages = path.join(context.of(hostImage(systems[0])), "packages");
  const file = readdirSync(packages).find((name) => name.startsWith("runc_"));
  if (file === undefined) throw new Failure(`${packages} has no package runc`);
  const root = path.join(context.scratch, "runc");
  await context.run("dpkg-deb", ["--extract", path.join(packages, file), root]);
  return path.join(root, "usr/sbin/runc");
}
