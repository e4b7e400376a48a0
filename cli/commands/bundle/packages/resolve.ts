// Finds the packages that `kubeadm-ha bundle create` must download for hosts without internet access. It resolves their dependencies by
// asking apt what it would install on a system that has no package at all.
import { Failure } from "../../../../config/common/failure";
import { isDiskFull, isProgramFailure } from "../programs";
import type { Apt } from "./apt";

/** A package as the signed index of its repository describes it. */
export interface ResolvedPackage {
  readonly name: string;
  readonly version: string;
  readonly architecture: string;
  /** The URL of the package's file. */
  readonly origin: string;
  readonly bytes: number;
  readonly sha256: string;
  /** The package's paragraph in that index. */
  readonly record: string;
}

/** The URLs of packages, by their ids. A package's id is `NAME=VERSION`. */
type Urls = Map<string, string>;

/**
 * Resolves packages with their dependencies and their "siblings". A sibling is a package that servers usually have installed, and that
 * needs the exact version of a package in the bundle. For example, bind9-dnsutils needs the exact version of bind9-libs. A host can only
 * update both together, so the bundle must have both.
 *
 * @param groups apt's arguments, for each set of packages that a host installs together.
 * @throws Failure if a package is unknown, or cannot be installed.
 */
export async function withDependencies(
  apt: Apt,
  groups: readonly (readonly string[])[],
): Promise<ResolvedPackage[]> {
  const urls: Urls = new Map();
  for (const group of groups) await addWithDependencies(apt, group, urls);
  // `dumpavail` prints a record for every available package.
  let usualPackages = recordsIn(await apt.run("apt-cache", ["dumpavail"])).filter(isUsualOnServers);
  // Siblings bring dependencies, which may have siblings in turn. So this repeats until no new sibling is found.
  for (;;) {
    const siblings = usualPackages.filter(
      (record) => !urls.has(idOf(record)) && exactNeedsOf(record).some((id) => urls.has(id)),
    );
    if (siblings.length === 0) return describePackages(apt, urls);
    usualPackages = usualPackages.filter((record) => !siblings.includes(record));
    await addWithDependencies(apt, siblings.map(idOf), urls);
  }
}

/** Resolves one package without its dependencies. @param wanted the package as apt takes it, such as `kubeadm=1.37.2-*`. */
export async function withoutDependencies(apt: Apt, wanted: string): Promise<ResolvedPackage[]> {
  const printed = await apt
    .run("apt-get", ["download", "--print-uris", "-qq", wanted])
    .catch((error: unknown) => {
      throw explainedError(wanted, error);
    });
  return describePackages(apt, urlsIn(printed));
}

/** Adds these packages and all their dependencies to `urls`. With `--print-uris`, apt installs nothing. */
async function addWithDependencies(apt: Apt, wanted: readonly string[], urls: Urls): Promise<void> {
  const [first, ...more] = wanted;
  if (first === undefined) return;
  try {
    const printed = await apt.run("apt-get", ["install", "--print-uris", "-y", ...wanted]);
    for (const [id, url] of urlsIn(printed)) urls.set(id, url);
  } catch (error) {
    if (more.length === 0) throw explainedError(first, error);
    // Packages for different hosts may conflict, as containerd and containerd.io do, so each half is resolved by itself.
    // If a package is really unavailable, the halving goes on until that package stands alone, and the error names it.
    const half = Math.ceil(wanted.length / 2);
    await addWithDependencies(apt, wanted.slice(0, half), urls);
    await addWithDependencies(apt, wanted.slice(half), urls);
  }
}

/** Turns apt's refusal into a Failure that names the package and its unmet dependencies. A full disk or any other error stays as it is. */
function explainedError(wanted: string, error: unknown): unknown {
  if (!isProgramFailure(error) || isDiskFull(error)) return error;
  const unmet = error.printed.match(/^ .*(Depends|Conflicts|Breaks): .*/gm) ?? [];
  const details = [error.message, ...unmet].join("\n").replace(/^ */gm, "  ");
  // "kubeadm=1.37.2-*" becomes "kubeadm 1.37.2".
  const name = wanted.replace(/=(.*?)(-\*)?$/, " $1");
  return new Failure(`the package ${name} is not available:\n${details}`, {
    fix: "check its name and its version, and that it exists for this system and architecture",
  });
}

/** Reads lines like `'URL' NAME_VERSION_ARCHITECTURE.deb SIZE DIGEST`. */
function urlsIn(printed: string): Urls {
  const lines = [...printed.matchAll(/^'(\S+)' ([^_\s]+)_([^_\s]+)_/gm)];
  return new Map(
    lines.map(([, url = "", name, version = ""]) => [
      `${name}=${decodeURIComponent(version)}`,
      url,
    ]),
  );
}

/** Looks up the record of each package in `urls`. @throws Failure if a record has no checksum. */
async function describePackages(apt: Apt, urls: Urls): Promise<ResolvedPackage[]> {
  if (urls.size === 0) return [];
  const records = recordsIn(await apt.run("apt-cache", ["show", ...urls.keys()]));
  const byId = records.map((record) => [idOf(record), record] as const);
  return [...urls].map(([id, origin]) => {
    const record = byId.find(([other]) => other === id)?.[1] ?? "";
    const sha256 = field(record, "SHA256");
    if (sha256 === "") throw new Failure(`the index that lists ${origin} has no SHA256 for it`);
    return {
      name: field(record, "Package"),
      version: field(record, "Version"),
      architecture: field(record, "Architecture"),
      origin,
      bytes: Number(field(record, "Size")),
      sha256,
      record,
    };
  });
}

function recordsIn(text: string): string[] {
  return text.trim().split(/\n\n+/);
}

function field(record: string, name: string): string {
  return new RegExp(`^${name}: *(.*)`, "m").exec(record)?.[1] ?? "";
}

function idOf(record: string): string {
  return `${field(record, "Package")}=${field(record, "Version")}`;
}

/** Whether a server usually has the package from its installation. `Task` names the package sets of Ubuntu's installer. */
function isUsualOnServers(record: string): boolean {
  return (
    /^Priority: (required|important|standard)$/m.test(record) ||
    /^Task: (.*, )?(minimal|standard|server|server-minimal|cloud-image|cloud-minimal)(,|$)/m.test(
      record,
    )
  );
}

/** The dependencies on an exact version, each as `NAME=VERSION`. */
function exactNeedsOf(record: string): string[] {
  const needs = `${field(record, "Pre-Depends")}, ${field(record, "Depends")}`;
  // "libc6:any (= 2.39-1)" gives "libc6=2.39-1". Ranges such as "(>= 2.39)" do not match.
  const exact = needs.matchAll(/([^\s,|:]+)(?::\w+)? \(= (\S+)\)/g);
  return [...exact].map(([, name, version]) => `${name}=${version}`);
}
