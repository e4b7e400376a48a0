// The index of a bundle's packages: a flat repository, signed with a key that signs nothing else.
import fs from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { readLocalFile } from "../../../config/sources/readLocalFile";
import { layout, type BundledRepository } from "../manifest";
import { run } from "../programs";
import { sha256Of } from "./apt";

/** The name of an index, and its key. */
export type Index = Pick<BundledRepository, "suite" | "fingerprint">;

/** The files of an index. */
export const indexFiles = ["InRelease", "Packages", "key.asc"] as const;

/** The date of every key and index. apt refuses those from the future, and a site's clock may be behind. */
const longAgo = new Date("2024-01-01T00:00:00Z");

/** Whether a bundle has this index, undamaged and for exactly these packages. @param packages the text of the file Packages. */
export function hasIndex(folder: string, { suite }: Index, packages: string): boolean {
  const [signed, listed, key] = indexFiles.map((name) =>
    readLocalFile(path.join(folder, layout.apt, suite, name)),
  );
  return listed === packages && suite.endsWith(`-${idOf(signed ?? "", key ?? "")}`);
}

/** Writes a new index into a bundle. Its private key is destroyed. @param packages the text of the file Packages. */
export async function writeIndex(
  folder: string,
  system: string,
  architectures: readonly string[],
  packages: string,
): Promise<Index> {
  const { signed, key, fingerprint } = await sign(`Origin: kubeadm-ha
Label: kubeadm-ha bundle
Date: ${longAgo.toUTCString()}
Architectures: ${architectures.join(" ")}
SHA256:
 ${sha256Of(packages)} ${Buffer.byteLength(packages)} Packages
`);
  const suite = `${system}-${idOf(signed, key)}`;
  const partial = path.join(folder, layout.apt, "index.partial");
  fs.mkdirSync(partial, { recursive: true });
  const texts = { InRelease: signed, Packages: packages, "key.asc": key };
  for (const name of indexFiles) fs.writeFileSync(path.join(partial, name), texts[name]);
  fs.renameSync(partial, path.join(folder, layout.apt, suite));
  return { suite, fingerprint };
}

/** The part of a suite's name that differs for every other key or index. */
function idOf(signed: string, key: string): string {
  return sha256Of(signed + key).slice(0, 12);
}

async function sign(text: string): Promise<{ signed: string; key: string; fingerprint: string }> {
  const home = fs.mkdtempSync(path.join(tmpdir(), "kubeadm-ha-gpg-"));
  const options = [
    ...["--homedir", home, "--batch", "--armor", "--pinentry-mode", "loopback", "--passphrase", ""],
    ...["--faked-system-time", `${longAgo.getTime() / 1000}!`, "--digest-algo", "SHA512"],
  ];
  const gpg = (args: readonly string[], input = ""): Promise<string> =>
    run("gpg", [...options, ...args], { input });
  try {
    await gpg(["--quick-generate-key", "kubeadm-ha bundle", "ed25519", "sign", "never"]);
    const listed = await gpg(["--with-colons", "--list-keys"]);
    return {
      signed: await gpg(["--clearsign"], text),
      key: await gpg(["--export"]),
      fingerprint: /^fpr:+(\w+)/m.exec(listed)?.[1] ?? "",
    };
  } finally {
    // The agent also ends by itself when its folder is gone.
    await run("gpgconf", ["--homedir", home, "--kill", "all"]).catch(() => undefined);
    fs.rmSync(home, { recursive: true, force: true });
  }
}
