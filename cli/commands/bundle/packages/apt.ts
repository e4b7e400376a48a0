// Runs this machine's apt to download packages for another system, for `kubeadm-ha bundle create`. apt gets a configuration of its own,
// so it needs no root, and ignores this machine's sources, preferences, hooks and installed packages.
import fs from "node:fs";
import { homedir, tmpdir } from "node:os";
import path from "node:path";

import { keyringProgram } from "../../../../components/programs/bundle";
import { Failure } from "../../../../config/common/failure";
import { sha256Of } from "../../../../config/common/sha256";
import type { Architecture } from "../../../../config/facts/etcdReleases";
import { withProgress } from "../../../shared/terminal/progress";
import { isDiskFull, isProgramFailure, run } from "../programs";

/** A repository of packages. */
export interface AptRepository {
  /** The URL, suite and components, as in sources.list. */
  readonly entry: string;
  /**
   * The repository's signing key, as a file or a URL. `{ ofKubernetes: URL }` stands for the keys that `downloadKeyring` fetches for the
   * Kubernetes repository at that URL.
   */
  readonly key: string | { readonly ofKubernetes: string };
}

/** An apt that is ready for use: it has downloaded the package lists of its sources, and has checked their signatures. */
export interface Apt {
  /** A directory in the user's cache that belongs to these sources. */
  readonly cache: string;
  /** A digest that changes whenever the contents of one of the sources change. */
  readonly state: string;
  /** Runs a program of apt with this configuration, and returns its output. */
  run(program: "apt-get" | "apt-cache", args: readonly string[]): Promise<string>;
  /** Downloads a URL. `file` only appears once the download is complete and has this digest. */
  download(url: string, file: string, sha256: string): Promise<void>;
}

/** The directory in the user's cache for files that help to create bundles, but are no part of a bundle, such as apt's lists. */
export function bundleCache(): string {
  const caches = process.env["XDG_CACHE_HOME"] || path.join(homedir(), ".cache");
  return path.resolve(caches, "kubeadm-ha-bundle");
}

/** Runs `apt-get update` for these sources, and then some work. @throws Failure if a source does not answer, or has a wrong signature. */
export async function withApt<T>(
  sources: readonly AptRepository[],
  architecture: Architecture,
  work: (apt: Apt) => Promise<T>,
): Promise<T> {
  // The cache is named after the first source only, so the distribution's large lists stay when later sources change.
  const cache = path.join(
    bundleCache(),
    `apt-${sha256Of(`${architecture} ${sources[0]?.entry}`).slice(0, 12)}`,
  );
  const lists = path.join(cache, "lists");
  fs.mkdirSync(path.join(lists, "partial"), { recursive: true, mode: 0o700 });
  // Only its owner can read this directory, because the proxy's URL may have a password.
  const configDirectory = fs.mkdtempSync(path.join(tmpdir(), "kubeadm-ha-apt-"));
  try {
    const env = { APT_CONFIG: await configure(configDirectory, cache, architecture) };
    await writeSources(configDirectory, sources, env);
    // With --error-on=any, an unreachable source is an error instead of a warning. The second option skips building apt's binary cache.
    const update = ["update", "--error-on=any", "-o", "pkgCacheFile::Generate=false"];
    await withProgress(
      `reading the lists of packages for ${architecture}`,
      run("apt-get", update, { env }),
    ).catch(
      rethrowWithFix(
        "the lists of packages cannot be read",
        "check that this machine reaches these addresses, and that the archive's keyring is current",
      ),
    );
    // A source's Release or InRelease file has the digests of all its lists, so it changes whenever the source does.
    const releaseFiles = fs.readdirSync(lists).filter((name) => name.endsWith("Release"));
    const state = sha256Of(
      releaseFiles.map((name) => fs.readFileSync(path.join(lists, name))).join(),
    );
    return await work({
      cache,
      state,
      run: (name, args) => run(name, args, { env }),
      download: (url, file, sha256) => download(url, file, env, sha256),
    });
  } finally {
    fs.rmSync(configDirectory, { recursive: true, force: true });
  }
}

/** The environment that points apt's programs to our configuration. */
type AptEnvironment = Readonly<Record<"APT_CONFIG", string>>;

/** Downloads a URL with apt's own helper, which uses apt's proxy. The helper renames a bad download to NAME.FAILED. */
async function download(
  url: string,
  file: string,
  env: AptEnvironment,
  sha256?: string,
): Promise<void> {
  const partial = `${file}.partial`;
  const digest = sha256 === undefined ? [] : [`SHA256:${sha256}`];
  try {
    fs.rmSync(partial, { force: true });
    await run("/usr/lib/apt/apt-helper", ["download-file", url, partial, ...digest], { env }).catch(
      rethrowWithFix(`${url} cannot be downloaded`, "check the connection, and run this again"),
    );
    fs.renameSync(partial, file);
  } finally {
    for (const leftover of [partial, `${partial}.FAILED`]) fs.rmSync(leftover, { force: true });
  }
}

/** Writes apt's configuration, and returns its path. From this machine it takes only the settings for HTTP, such as a proxy. */
async function configure(
  configDirectory: string,
  cache: string,
  architecture: Architecture,
): Promise<string> {
  for (const parts of ["apt.conf.d", "preferences.d", "sources.list.d"]) {
    fs.mkdirSync(path.join(configDirectory, parts));
  }
  // With an empty status file, apt believes that no package is installed, and so resolves every dependency.
  fs.writeFileSync(path.join(configDirectory, "status"), "");
  const settings = Object.entries({
    "Dir::Etc": configDirectory,
    "Dir::State": cache,
    "Dir::State::status": path.join(configDirectory, "status"),
    "Dir::Cache": configDirectory,
    "APT::Architecture": architecture,
    "APT::Architectures": architecture,
    "APT::Install-Recommends": false,
    // Otherwise apt would read a package name with a dot as a regular expression.
    "APT::Cmd::Pattern-Only": true,
    // Otherwise the versions would depend on this machine's id.
    "APT::Get::Always-Include-Phased-Updates": true,
    // As root, apt would download as a user who cannot reach these directories.
    "APT::Sandbox::User": "root",
    "Acquire::Languages": "none",
    "Acquire::Retries": 3,
  }).map(([name, value]) => `${name} "${value}";\n`);
  const httpSettings = await run("apt-config", [
    "dump",
    "--no-empty",
    "Acquire::http",
    "Acquire::https",
  ]);
  const file = path.join(configDirectory, "bundle.conf");
  fs.writeFileSync(file, httpSettings + settings.join(""));
  return file;
}

/** Gets the keyring of a Kubernetes repository, with the same shell code that the hosts use for it. */
async function downloadKeyring(
  repository: string,
  file: string,
  env: AptEnvironment,
): Promise<void> {
  await run("bash", ["-s", repository, file], { env, input: keyringProgram() }).catch(
    rethrowWithFix(
      "the key of Kubernetes' packages cannot be downloaded",
      "check that this version of Kubernetes is released, and that this machine reaches that address",
    ),
  );
}

/** Writes sources.list and its keys into `configDirectory`. Each key is fetched once, and is only trusted for its own sources. */
async function writeSources(
  configDirectory: string,
  sources: readonly AptRepository[],
  env: AptEnvironment,
): Promise<void> {
  const lines = [];
  for (const [i, key] of [...new Set(sources.map((source) => source.key))].entries()) {
    const copy = path.join(configDirectory, `key-${i}`);
    if (typeof key !== "string") await downloadKeyring(key.ofKubernetes, copy, env);
    else if (/^https?:\/\//.test(key)) await download(key, copy, env);
    else fs.copyFileSync(key, copy);
    // apt expects the ending .asc for a key in ASCII, and .gpg for a binary key.
    const file = `${copy}.${fs.readFileSync(copy).includes("-----BEGIN PGP") ? "asc" : "gpg"}`;
    fs.renameSync(copy, file);
    const signed = sources.filter((source) => source.key === key);
    lines.push(...signed.map(({ entry }) => `deb [signed-by=${file}] ${entry}\n`));
  }
  fs.writeFileSync(path.join(configDirectory, "sources.list"), lines.join(""));
}

/** What to do about apt's messages whose cause is known. */
const knownFixes: readonly (readonly [RegExp, string])[] = [
  [
    /Signature Packet v3/,
    "this machine's apt refuses the old signature of that repository; make the bundle in a container with Debian 12",
  ],
  [
    /k8s\.io.*(EXPKEYSIG|Expired on )/,
    "the signing key of Kubernetes has expired, and none of its repositories has a renewed key yet; run this again when Kubernetes has published one",
  ],
  [
    /EXPKEYSIG|Expired on |No binding signature at time/,
    "the signing key of that repository has expired or was renewed; for the distribution's archive, update its keyring package, or name a current keyring with --keyring",
  ],
  [
    /not valid yet|Release file .* is expired/,
    "check this machine's clock, and that the archive is up to date",
  ],
];

/**
 * Returns an error handler that throws apt's message as a Failure, under the heading `what`. `fix` is the advice if `knownFixes` has none.
 * The error of a full disk is thrown unchanged, because that advice would be wrong.
 */
function rethrowWithFix(what: string, fix: string): (error: unknown) => never {
  return (error) => {
    if (!isProgramFailure(error) || isDiskFull(error)) throw error;
    const advice = knownFixes.find(([pattern]) => pattern.test(error.message))?.[1] ?? fix;
    throw new Failure(`${what}:\n${error.message.replace(/^/gm, "  ")}`, advice);
  };
}
