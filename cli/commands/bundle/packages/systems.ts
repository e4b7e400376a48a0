// The operating systems for which `kubeadm-ha bundle create` can download packages, and the apt repositories that it uses for each.
import { existsSync } from "node:fs";

import { minor } from "semver";

import { kubernetesRepository } from "../../../../components/render/hosts/apt";
import { Failure } from "../../../../config/common/failure";
import type { Architecture } from "../../../../config/facts/etcdReleases";
import type { AptRepository } from "./apt";

const codenames = new Map([
  ["debian-12", "bookworm"],
  ["debian-13", "trixie"],
  ["ubuntu-22.04", "jammy"],
  ["ubuntu-24.04", "noble"],
  ["ubuntu-26.04", "resolute"],
]);

/** The supported systems, by `ID` and `VERSION_ID` of /etc/os-release. */
export const systems: readonly string[] = [...codenames.keys()];

/** The packages that a bundle is to have, beside their dependencies. */
export interface WantedPackages {
  /** One of {@link systems}. */
  readonly system: string;
  readonly architectures: readonly Architecture[];
  /** Packages of the distribution, kubernetes-cni, and containerd.io, which comes from Docker's repository. */
  readonly names: readonly string[];
  /** The versions of Kubernetes, such as 1.34.2, for which the bundle gets kubeadm, kubectl and the kubelet. */
  readonly kubernetes: readonly string[];
  /** The versions for which only the kubelet is needed, because a pool of workers keeps an older kubelet than the cluster's. */
  readonly kubelets: readonly string[];
  /** The file with the keys that sign the distribution's archive (its apt repository). By default, the keyring package has the file. */
  readonly keyring?: string;
  /** The URL of a copy of the distribution's archive. Debian's security updates are expected at this URL with `-security` after it. */
  readonly archive?: string;
}

/** The repositories for one system and architecture. @throws Failure for an unknown system, a missing keyring, or an unusable URL. */
export function sourcesOf(wanted: WantedPackages, architecture: Architecture): AptRepository[] {
  const { system, names, kubernetes, kubelets } = wanted;
  const codename = codenames.get(system);
  if (codename === undefined) {
    throw new Failure(`${system} is no supported system`, `use one of ${systems.join(", ")}`);
  }
  const distribution = system.startsWith("debian") ? "debian" : "ubuntu";
  const key = keyringOf(distribution, wanted.keyring);
  const { main, security } = archiveUrlsOf(distribution, architecture, wanted.archive);
  const components = distribution === "debian" ? "main" : "main universe";
  const sources = [
    { key, entry: `${main} ${codename} ${components}` },
    { key, entry: `${main} ${codename}-updates ${components}` },
    { key, entry: `${security} ${codename}-security ${components}` },
    ...kubernetesSources([...kubernetes, ...kubelets].map((version) => minor(version))),
  ];
  if (names.includes("containerd.io")) {
    const docker = `https://download.docker.com/linux/${distribution}`;
    sources.push({ key: `${docker}/gpg`, entry: `${docker} ${codename} stable` });
  }
  return sources;
}

/** The URLs of the distribution's archive and of its security updates. @param archive the user's copy of the archive, if any. */
function archiveUrlsOf(
  distribution: "debian" | "ubuntu",
  architecture: Architecture,
  archive: string | undefined,
): { main: string; security: string } {
  const copyUrl = archive?.replace(/\/+$/, "");
  // The URL must have no login, because the bundle's manifest records the URL of each package.
  if (copyUrl !== undefined && !/^https?:\/\/[^\s@#]+$/.test(copyUrl)) {
    throw new Failure("the archive's URL cannot be used", {
      fix: "give an http or https URL without a login",
    });
  }
  if (distribution === "debian") {
    const security = `${copyUrl ?? "http://security.debian.org/debian"}-security`;
    return { main: copyUrl ?? "http://deb.debian.org/debian", security };
  }
  const ubuntu =
    architecture === "amd64" ? "archive.ubuntu.com/ubuntu" : "ports.ubuntu.com/ubuntu-ports";
  const main = copyUrl ?? `http://${ubuntu}`;
  return { main, security: main };
}

/** The Kubernetes project's repositories for some minor versions (34 means 1.34). Each minor version has a repository of its own. */
export function kubernetesSources(minors: readonly number[]): AptRepository[] {
  const urls = [...new Set(minors)]
    .sort((a, b) => a - b)
    .map((number) => kubernetesRepository(`1.${number}.0`));
  // `ofKubernetes` names the repository from which the keys are downloaded. The oldest one also has the keys of all later repositories.
  const key = { ofKubernetes: urls[0] ?? "" };
  return urls.map((url) => ({ key, entry: `${url} /` }));
}

/** Returns the path of the keyring on this machine. @param given the value of `--keyring`. @throws Failure if the file does not exist. */
function keyringOf(distribution: "debian" | "ubuntu", given: string | undefined): string {
  const file = given ?? `/usr/share/keyrings/${distribution}-archive-keyring.gpg`;
  if (existsSync(file)) return file;
  const install =
    distribution === "debian"
      ? "`sudo apt-get install debian-archive-keyring`"
      : "`sudo apt-get install ubuntu-keyring` (Debian 12 has it only in its backports)";
  const fix =
    given === undefined
      ? `run ${install}, or copy that file from a host and name it with --keyring`
      : "correct --keyring";
  throw new Failure(`the archive's keyring ${file} does not exist`, fix);
}
