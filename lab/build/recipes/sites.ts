import { appendFileSync, copyFileSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";

import { minor } from "semver";

import { capture } from "../../process";
import { architecture } from "../architecture";
import { indexRepositories, link, type Repository } from "../aptIndex";
import type { BuildContext, Recipe } from "../recipe";
import { allSystems, systems, ubuntuLike, type System } from "../systems";
import { allReleases, etcdVersions, type KubernetesRelease } from "../versions";
import { addedPackages, bundlePackages } from "./addedPackages";
import { containerdIoPackage, containerdPackage } from "./containerdPackages";
import { hostImage } from "./debian";
import { etcdArchive } from "./files";
import { aptKey, authority, debianKey, makeCertificate } from "./keys";
import { cniPackage, kubernetesPackages } from "./kubernetesPackages";
import { kubernetesKey, publishKubernetes } from "./kubernetesProject";
import { securityUpdate } from "./ubuntuLike";

const ubuntuArchive = "archive.ubuntu.com";
const dockerDownloads = "download.docker.com";
const kubernetesDownloads = "prod-cdn.packages.k8s.io/repositories/isv:/kubernetes:";

const minors = [...new Set(allReleases.map(({ version }) => minor(version)))];

/** The names that the lab's server answers for, beside those of the hosts' apt sources. One without files here is an image registry, or leads on to another name. */
const names = [
  ...["pkgs.k8s.io", "prod-cdn.packages.k8s.io"],
  ...["github.com", "release-assets.githubusercontent.com"],
  ...["registry.k8s.io", "ghcr.io", "quay.io", "registry-1.docker.io"],
  ...[ubuntuArchive, dockerDownloads],
  // Nobody's: for images of the tests.
  "registry.lab",
];

/**
 * All files that the lab's server serves: `mirror/`, what a site without internet access has (`apt/`, a flat repository for Debian 12;
 * `ubuntu-like/apt/`, which that system gets in its place; release archives in `files/`; and `security-update/`); and `internet/<name>/`,
 * each laid out as upstream. Beside them the server's certificate and key, `apt-key.asc`, the public key of the mirror's packages, and
 * `etcd-SHA256SUMS`, the checksums of all its etcd archives.
 *
 * @param optional the optional builds that the mirror has. Default: none.
 */
export function sites(
  releases: readonly KubernetesRelease[],
  optional: readonly Recipe[] = [],
): Recipe {
  const docker = optional.includes(containerdIoPackage);
  const hasUbuntu = optional.includes(securityUpdate);
  const debians = systems.filter((one, i) => i === 0 || optional.includes(addedPackages(one)));
  const etcds = etcdVersions(releases);
  return {
    name: "sites",
    inputs: [
      "build/recipes/sites.ts",
      "build/recipes/kubernetesProject.ts",
      "build/aptIndex.ts",
      "build/systems.ts",
    ],
    parameters: { minors: minors.join() },
    needs: [
      ...[aptKey, debianKey, kubernetesKey, authority, cniPackage, bundlePackages],
      ...(hasUbuntu ? [containerdPackage, securityUpdate] : []),
      ...(docker ? [containerdIoPackage] : []),
      ...etcds.map(etcdArchive),
      ...debians.map(hostImage),
      ...debians.map(addedPackages),
      ...releases.map(kubernetesPackages),
    ],
    usual: 15,
    async build(context) {
      const sources = await aptSources(context, debians);
      const all = new Set([...sources.map(({ at }) => at.split("/")[0]), ...names]);
      const added = docker ? [containerdIoPackage] : [];
      await indexRepositories(context, aptKey, [
        mirror(context, "apt", releases, added),
        ...(hasUbuntu
          ? [mirror(context, `${ubuntuLike.name}/apt`, releases, [...added, containerdPackage])]
          : []),
        ...(docker ? dockerProject(context) : []),
      ]);
      await publishKubernetes(
        context,
        path.join(context.out, "internet", kubernetesDownloads),
        kubernetesProject(context, releases),
      );
      await indexRepositories(context, debianKey, [
        ...debian(context, sources),
        ...(hasUbuntu ? ubuntu(context) : []),
      ]);
      copyFileSync(
        path.join(context.of(aptKey), "public.asc"),
        path.join(context.out, "apt-key.asc"),
      );
      linkEtcd(context, etcds);

      await makeCertificate(context, "server", [
        ...["-CA", path.join(context.of(authority), "ca.crt")],
        ...["-CAkey", path.join(context.of(authority), "ca.key")],
        ...["-subj", "/CN=kubeadm-ha lab, server", "-addext", "basicConstraints=CA:FALSE"],
        ...["-addext", `subjectAltName=${[...all].map((name) => `DNS:${name}`).join(",")}`],
      ]);
    },
  };
}

/** Links the archives of all etcd releases into the mirror and to where upstream has them. */
function linkEtcd(context: BuildContext, etcds: readonly string[]): void {
  const upstream = "release-assets.githubusercontent.com/etcd-io/etcd/releases/download";
  const sums = path.join(context.out, "etcd-SHA256SUMS");
  writeFileSync(sums, "");
  for (const version of etcds) {
    const [folder, release] = [context.of(etcdArchive(version)), `v${version}`];
    link(folder, path.join(context.out, "mirror/files/etcd", release));
    link(folder, path.join(context.out, "internet", upstream, release));
    appendFileSync(sums, readFileSync(path.join(folder, "SHA256SUMS")));
  }
}

/** Links the Debian packages that a system's hosts may install into a folder. */
function linkDebian(context: BuildContext, system: System, to: string): void {
  link(path.join(context.of(hostImage(system)), "packages"), to);
  link(context.of(addedPackages(system)), to);
}

/** Fills the pool of a distribution's archive: with what hosts may install, and what only a bundle needs. */
function linkArchive(context: BuildContext, system: System, to: string): void {
  linkDebian(context, system, to);
  if (system === systems[0]) link(context.of(bundlePackages), to);
}

/** All packages in one place. @param at its folder in the mirror. @param added the recipes of other packages. */
function mirror(
  context: BuildContext,
  at: string,
  releases: readonly KubernetesRelease[],
  added: readonly Recipe[],
): Repository {
  const root = path.join(context.out, "mirror", at);
  linkDebian(context, systems[0], root);
  for (const recipe of [cniPackage, ...added]) link(context.of(recipe), root);
  for (const release of releases) link(context.of(kubernetesPackages(release)), root);
  const name = "kubeadm-ha lab";
  return { root, packages: ".", fields: { Origin: name, Label: name, Suite: "lab" } };
}

/** The packages of each minor version. One that is not built has a repository too, so that the series has no gap, as upstream. */
function kubernetesProject(
  context: BuildContext,
  releases: readonly KubernetesRelease[],
): Map<number, string[]> {
  const packages = new Map(minors.map((number) => [number, [context.of(cniPackage)]]));
  for (const release of releases) {
    packages.get(minor(release.version))?.push(context.of(kubernetesPackages(release)));
  }
  return packages;
}

/** A line of a host's apt sources. */
interface Source {
  readonly system: (typeof systems)[number];
  /** Its repository's host name and path. */
  readonly at: string;
  readonly suite: string;
}

/** The apt sources that the host images have, as the machine that built them knows Debian's archive. */
async function aptSources(
  context: BuildContext,
  debians: readonly System[],
): Promise<readonly Source[]> {
  const found = debians.map(async (system) => {
    const archive = path.join(context.of(hostImage(system)), "rootfs.tar");
    const text = await capture("tar", ["-xOf", archive, "./etc/apt/sources.list"]);
    return [...text.matchAll(/^deb https?:\/\/(\S+?)\/? (\S+) main$/gm)].map(
      ([, at = "", suite = ""]) => ({ system, at, suite }),
    );
  });
  return (await Promise.all(found)).flat();
}

/** Debian's archive with what hosts may install, and its suites for updates, which have none. */
function debian(context: BuildContext, sources: readonly Source[]): Repository[] {
  return sources.map(({ system, at, suite }) => {
    const root = path.join(context.out, "internet", at);
    if (suite === system.suite) linkArchive(context, system, path.join(root, "pool", suite));
    const Suite = suite.replace(system.suite, system.standing);
    return suiteOf(root, suite, "main", {
      Origin: "Debian",
      Label: "Debian",
      Suite,
      Codename: suite,
    });
  });
}

/**
 * The archive of the imitated Ubuntu. As in the real one, the release has containerd 1, and a security update has brought containerd 2.
 * The next security update is in the mirror, where no host looks unless a scenario tells it to.
 */
function ubuntu(context: BuildContext): Repository[] {
  const { suite: release } = ubuntuLike;
  const security = `${release}-security`;
  const archive = path.join(context.out, "internet", ubuntuArchive, "ubuntu");
  const later = path.join(context.out, "mirror/security-update");
  linkArchive(context, systems[0], path.join(archive, "pool", release));
  link(context.of(containerdPackage), path.join(archive, "pool", security));
  link(context.of(securityUpdate), path.join(later, "pool", security));
  const of = (root: string, Suite: string): Repository =>
    suiteOf(root, Suite, "main", { Origin: "Ubuntu", Label: "Ubuntu", Suite, Codename: release });
  // universe is empty. It comes first, so that the Release that is written with main lists both.
  const withUniverse = (suite: string): Repository[] => {
    const main = of(archive, suite);
    const fields = { ...main.fields, Components: "main universe" };
    const list = `universe/binary-${architecture()}`;
    return [
      { ...main, packages: "pool/universe", list },
      { ...main, fields },
    ];
  };
  return [...[release, `${release}-updates`, security].flatMap(withUniverse), of(later, security)];
}

/** Docker has a repository for each distribution, with its key in it, and a suite for each release. */
function dockerProject(context: BuildContext): Repository[] {
  return allSystems.map((system) => {
    const distribution = system === ubuntuLike ? "ubuntu" : "debian";
    const root = path.join(context.out, "internet", dockerDownloads, "linux", distribution);
    link(context.of(containerdIoPackage), path.join(root, "pool", system.suite));
    copyFileSync(path.join(context.of(aptKey), "public.asc"), path.join(root, "gpg"));
    const fields = { Origin: "Docker", Label: "Docker CE", Suite: system.suite };
    return suiteOf(root, system.suite, "stable", fields);
  });
}

/** A suite with one component, whose packages are in pool/<suite>. */
function suiteOf(
  root: string,
  suite: string,
  component: string,
  fields: Repository["fields"],
): Repository {
  return {
    root,
    packages: `pool/${suite}`,
    suite: `dists/${suite}`,
    list: `${component}/binary-${architecture()}`,
    fields: { ...fields, Components: component },
  };
}
