// Adds to a bundle the part for the machine that runs Pulumi: the project's npm packages, and their Pulumi plugins.
// `kubeadm-ha bundle unpack` installs the plugins at the site.
import { createHash } from "node:crypto";
import { existsSync, readdirSync, realpathSync } from "node:fs";
import { homedir } from "node:os";
import path from "node:path";

import { z } from "zod";

import { Failure } from "../../../config/common/failure";
import { readLocalFile } from "../../../config/sources/readLocalFile";
import { runPulumi } from "../../shared/project/pulumi";
import { installedPackage } from "../../shared/setup/project";
import { packageDirectory } from "../../shared/terminal/packageDirectory";
import { withProgress } from "../../shared/terminal/progress";
import { sizeOf, writeAtomically } from "./files";
import { layout, type Manifest } from "./manifest";
import { run } from "./programs";

/** This machine's platform. Plugins, and some npm packages, only run on the platform that they were installed for. */
export const platform = `${process.platform}-${process.arch}`;

/** package.json and the lock files, which describe the contents of node_modules. */
const packageFiles = ["package.json", "package-lock.json", "pnpm-lock.yaml", "yarn.lock"];

/** The fields of a package.json that matter here. A package that needs a Pulumi plugin has `pulumi.resource: true`. */
const npmPackage = z.object({
  name: z.string(),
  version: z.string(),
  pulumi: z
    .object({
      resource: z.boolean().optional(),
      name: z.string().optional(),
      version: z.string().optional(),
      server: z.string().optional(),
    })
    .optional(),
});
type NpmPackage = z.output<typeof npmPackage>;

/**
 * Packs the project's packages and each plugin into the bundle, as tar archives, which keep links and modes on any file system.
 *
 * @param hasCharts whether the stack has Helm charts, so that the machine will need Helm.
 * @param previous the manifest of an earlier bundle in this directory, whose archives are reused.
 * @returns the section `pulumi` of the new manifest.
 * @throws Failure
 */
export async function gatherForPulumi(
  directory: string,
  hasCharts: boolean,
  previous: Manifest | undefined,
): Promise<Manifest["pulumi"]> {
  // An existing archive is reused, unless the previous manifest records another size for it.
  const hasArchive = (name: string): boolean => {
    const size = sizeOf(path.resolve(directory, name));
    const recordedSize = previous?.files[name]?.bytes;
    return size !== undefined && (recordedSize === undefined || recordedSize === size);
  };
  const pack = async (name: string, tarArguments: string[] | Promise<string[]>): Promise<void> => {
    const ownedByRoot = ["--owner=0", "--group=0", "--numeric-owner"];
    const packing = Promise.resolve(tarArguments).then((args) =>
      writeAtomically(path.resolve(directory, name), (to) =>
        run("tar", ["-czf", to, ...ownedByRoot, ...args]),
      ),
    );
    await withProgress(`packing ${name}`, packing);
  };
  const root = projectRoot();
  const installationDigest = installationDigestOf(root);
  const packages = packagesIn(path.join(root, "node_modules"));
  const plugins = new Map<string, Manifest["pulumi"]["plugins"][number]>();
  for (const { pulumi, ...npm } of packages) {
    if (pulumi?.resource !== true) continue;
    // The plugin's name defaults to the package's name without its scope: "command" for @pulumi/command.
    const { name = npm.name.replace(/.*\//, ""), version = npm.version, server } = pulumi;
    const file = `${layout.pulumi}/plugin-${name}-${version}-${platform}.tar.gz`;
    // With -h, tar follows links.
    if (!hasArchive(file))
      await pack(
        file,
        installedPluginDirectory(name, version, server).then((from) => ["-h", "-C", from, "."]),
      );
    plugins.set(file, { name, version, file });
  }
  // Packing the project overwrites an archive that the previous manifest lists. It comes last, so that a plugin's failure leaves that
  // archive as it was.
  const presentPackageFiles = packageFiles.filter((name) => existsSync(path.join(root, name)));
  const project = `${layout.pulumi}/project.tar.gz`;
  const isStale = installationDigest !== previous?.pulumi.installation;
  if (isStale || !hasArchive(project))
    await pack(project, [
      "-C",
      root,
      "--exclude=node_modules/.cache",
      ...presentPackageFiles,
      "node_modules",
    ]);
  return {
    platform,
    project,
    installation: installationDigest,
    packages: packages.map(({ name, version }) => ({ name, version })),
    plugins: [...plugins.values()],
    needs: [
      "Node.js 26 or later",
      "Pulumi 3.259 or later",
      "OpenSSH's client",
      "kubectl",
      ...(hasCharts ? ["Helm 4"] : []),
      ...(root === packageDirectory ? ["your clone of kubeadm-ha, which is the project"] : []),
      "skopeo, if the site has its own registry",
    ],
  };
}

/** Returns the project's directory: the one whose node_modules has kubeadm-ha, or a clone of kubeadm-ha that is used as the project. */
function projectRoot(): string {
  const installed = path.resolve(installedPackage() ?? "");
  const parent = path.dirname(installed);
  const isInNodeModules = path.basename(parent) === "node_modules";
  const isRunningClone = installed === packageDirectory && !isInNodeModules;
  if (isRunningClone) return installed;
  // A link that leads out of node_modules, as `npm link` makes one, would point to nothing at the site.
  if (isInNodeModules && realpathSync(installed).startsWith(realpathSync(parent) + path.sep))
    return path.dirname(parent);
  throw new Failure(
    "this directory's node_modules has no copy of kubeadm-ha, which the site needs",
    {
      fix: "install the package's tarball in your project, and run this command there (kubeadm-ha/docs/start/getting-started.md#install)",
    },
  );
}

/** Hashes the files that an installation of packages changes. @throws Failure if one of them has a URL with a login. */
function installationDigestOf(root: string): string {
  const hash = createHash("sha256").update(platform);
  for (const name of [...packageFiles, "node_modules/.package-lock.json"]) {
    const text = readLocalFile(path.join(root, name)) ?? "";
    if (/https?:\/\/[^\s"/]+@/.test(text)) {
      throw new Failure(
        `${path.join(root, name)} has a URL with a login, which must not get into a bundle`,
        "keep that login in ~/.npmrc or in git's credential helper, and install the package again",
      );
    }
    hash.update(text);
  }
  return hash.digest("hex");
}

/** All packages below a node_modules directory, including those in scopes and in pnpm's store. */
function packagesIn(directory: string): NpmPackage[] {
  if (!existsSync(directory)) return [];
  return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
    const child = path.join(directory, entry.name);
    if (!entry.isDirectory()) return [];
    // `.pnpm` and scopes such as `@pulumi` only group packages. A name with `+`, such as `@pulumi+command@1.0.0` in `.pnpm`, is no scope.
    const isGroup = entry.name === ".pnpm" || /^@[^+]*$/.test(entry.name);
    if (isGroup) return packagesIn(child);
    const text = readLocalFile(path.join(child, "package.json")) ?? "null";
    const found = npmPackage.safeParse(JSON.parse(text)).data ?? [];
    return [found, packagesIn(path.join(child, "node_modules"))].flat();
  });
}

/** Returns the directory of a plugin, after Pulumi has downloaded it if this machine lacks it. */
async function installedPluginDirectory(
  name: string,
  version: string,
  server?: string,
): Promise<string> {
  const home = process.env["PULUMI_HOME"] || path.join(homedir(), ".pulumi");
  const source = server === undefined ? [] : ["--server", server];
  await runPulumi(["plugin", "install", "resource", name, version, "--exact", ...source]);
  return path.join(home, "plugins", `resource-${name}-v${version}`);
}

/** Installs a bundle's plugins on this machine. @throws Failure if they are for another platform. */
export async function installPlugins(directory: string, { pulumi }: Manifest): Promise<void> {
  if (pulumi.platform !== platform) {
    throw new Failure(
      `the bundle has Pulumi's plugins for ${pulumi.platform}, but this machine is ${platform}; nothing was changed`,
      "run Pulumi on a machine like the one that has made the bundle, or make the bundle on one like this",
    );
  }
  for (const { name, version, file } of pulumi.plugins) {
    const args = ["resource", name, version, "--exact", "--file", path.join(directory, file)];
    await withProgress(`installing the plugin ${name}`, runPulumi(["plugin", "install", ...args]));
  }
}
