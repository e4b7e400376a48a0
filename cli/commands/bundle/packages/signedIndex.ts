// Writes and verifies the apt index of a bundle's packages, as a flat repository. Each index is signed with a new key, whose private part
// is destroyed at once, so that the key can never sign anything else.
import fs from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { sha256Of } from "../../../../config/common/sha256";
import { readLocalFile } from "../../../../config/sources/readLocalFile";
import { layout, type BundledRepository } from "../manifest";
import { isProgramFailure, run } from "../programs";

/** An index's name (its suite), and the fingerprint of its key. */
export type Index = Pick<BundledRepository, "suite" | "fingerprint">;

/** The files of an index. */
export const indexFiles = ["InRelease", "Packages", "key.asc"] as const;

/** The date of every key and index. apt refuses a signature or an index from the future, and a site's clock may be behind. */
const longAgo = new Date("2024-01-01T00:00:00Z");

/** Runs `gpg` with these arguments and this standard input, and returns its output. */
type Gpg = (args: readonly string[], input?: string) => Promise<string>;

/**
 * Whether the bundle in `directory` has this index, undamaged and for exactly these packages.
 *
 * @param packages the text that the file Packages must have.
 */
export async function hasIndex(
  directory: string,
  { suite }: Index,
  packages: string,
): Promise<boolean> {
  const [inRelease, storedPackages, key = ""] = indexFiles.map((name) =>
    readLocalFile(path.join(directory, layout.apt, suite, name)),
  );
  // The suite's name ends in a digest of the key and the packages, so a changed key file is noticed before it verifies anything.
  if (storedPackages !== packages || !suite.endsWith(`-${idOf(key, packages)}`)) return false;
  return withGpg(async (gpg) => {
    await gpg(["--no-autostart", "--import"], key);
    try {
      await gpg(["--verify"], inRelease);
      return true;
    } catch (error) {
      if (isProgramFailure(error)) return false;
      throw error;
    }
  });
}

/**
 * Writes a new index into the bundle in `directory`.
 *
 * @param system the name of the operating system, with which the suite's name begins.
 * @param packages the text of the file Packages.
 */
export function writeIndex(
  directory: string,
  system: string,
  architectures: readonly string[],
  packages: string,
): Promise<Index> {
  return withGpg(async (gpg) => {
    // The arguments are the key's name, its algorithm, its use, and when it expires.
    await gpg(["--quick-generate-key", "kubeadm-ha bundle", "ed25519", "sign", "never"]);
    const key = await gpg(["--export"]);
    const keyListing = await gpg(["--with-colons", "--list-keys"]);
    const suite = `${system}-${idOf(key, packages)}`;
    // apt warns at each update unless Suite is the directory's name.
    const release = `Origin: kubeadm-ha
Label: kubeadm-ha bundle
Suite: ${suite}
Date: ${longAgo.toUTCString()}
Architectures: ${architectures.join(" ")}
SHA256:
 ${sha256Of(packages)} ${Buffer.byteLength(packages)} Packages
`;
    const texts = {
      InRelease: await gpg(["--clearsign"], release),
      Packages: packages,
      "key.asc": key,
    };
    // The directory only gets its name when it has all three files.
    const partial = path.join(directory, layout.apt, "index.partial");
    fs.mkdirSync(partial, { recursive: true });
    for (const name of indexFiles) fs.writeFileSync(path.join(partial, name), texts[name]);
    fs.renameSync(partial, path.join(directory, layout.apt, suite));
    return { suite, fingerprint: /^fpr:+(\w+)/m.exec(keyListing)?.[1] ?? "" };
  });
}

/** The end of a suite's name: a short digest of the public key and the file Packages. */
function idOf(key: string, packages: string): string {
  return sha256Of(key + packages).slice(0, 12);
}

/** Runs GnuPG with a temporary home directory, which is deleted afterwards. It uses no passphrase, and its clock stays at `longAgo`. */
async function withGpg<T>(work: (gpg: Gpg) => Promise<T>): Promise<T> {
  const home = fs.mkdtempSync(path.join(tmpdir(), "kubeadm-ha-gpg-"));
  const options = [
    "--homedir",
    home,
    "--batch",
    "--armor",
    "--pinentry-mode",
    "loopback",
    "--passphrase",
    "",
    "--faked-system-time",
    `${longAgo.getTime() / 1000}!`,
    "--digest-algo",
    "SHA512",
  ];
  try {
    return await work((args, input = "") => run("gpg", [...options, ...args], { input }));
  } finally {
    // A failure does not matter here: the agent also ends by itself when its directory is gone.
    await run("gpgconf", ["--homedir", home, "--kill", "gpg-agent"]).catch(() => undefined);
    fs.rmSync(home, { recursive: true, force: true });
  }
}
