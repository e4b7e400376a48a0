import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";

import { hostsOf } from "../../config/facts/topology";
import { validate } from "../../config/checks/validate";
import { sshKey } from "./sshKey";
import { hostKey } from "./stackFile";
import { committedStackFiles, inputOf, root } from "./stackFiles";

/** An example's text with the manifests that it says to download in the home of {@link furnishHome}: the project's folder has none. */
export function withDownloadsAtHome(file: string): string {
  return readFileSync(path.join(root, file), "utf8").replaceAll("file: addons/", "file: ~/addons/");
}

/** The settings for production, with which the examples begin. */
export const productionKeys = ["protect", "profile", "backup", "monitoring"] as const;

/**
 * Makes a folder the home of somebody who has all files that the examples of stack files name, and has seen all their hosts.
 * The keys in it are of the right form and no more.
 */
export function furnishHome(home: string): void {
  const write = (file: string, text: string): void => {
    mkdirSync(path.join(home, file, ".."), { recursive: true });
    writeFileSync(path.join(home, file), text);
  };
  const known = committedStackFiles("examples").flatMap((file) => {
    const validation = validate(inputOf(file));
    return validation.ok ? hostsOf(validation.spec).map(({ address }) => address) : [];
  });
  const lines = [...known, "jump.example.com"].map((host) => `${host} ${hostKey(host)}\n`).join("");
  write(".ssh/id_ed25519", sshKey);
  write(".ssh/known_hosts", lines);
  write("site/known_hosts", lines);
  write("site/apt-key.asc", "the apt key\n");
  for (const file of committedStackFiles("examples")) {
    for (const { name, file: download } of inputOf(file).addons ?? []) {
      if (download)
        write(download, `apiVersion: v1\nkind: Namespace\nmetadata: { name: ${name} }\n`);
    }
  }
  write("site/registry-ca.crt", readFileSync(path.join(__dirname, "registry-ca.crt"), "utf8"));
  const sums = ["amd64", "arm64"].map(
    (one) => `${"0".repeat(64)}  etcd-v3.7.5-linux-${one}.tar.gz\n`,
  );
  for (const folder of ["site", "metal"]) write(`${folder}/etcd-SHA256SUMS`, sums.join(""));
}
