// The lab's copy of pkgs.k8s.io, aged like the real one: its key has expired, and only the newest repository has the renewed key.
import { chmodSync, copyFileSync } from "node:fs";
import path from "node:path";

import { indexRepositories, link } from "../aptIndex";
import { architecture } from "../architecture";
import type { BuildContext, Recipe } from "../recipe";
import { withGpg } from "./keys";

/** The key's history, in GnuPG's notation. All of it is in the past. */
const history = {
  created: "20220825T000000!",
  lastOldRelease: "20241001T000000!",
  renewed: "20241020T000000!",
  expired: "2024-11-02",
};

/**
 * The key that signs Kubernetes' repositories: `expired.asc`, `renewed.asc`, and `private.asc` (for root only). As upstream, the renewal
 * has replaced the key's self-signature.
 */
export const kubernetesKey: Recipe = {
  name: "kubernetes-key",
  inputs: [],
  parameters: history,
  async build(context) {
    await withGpg(context, async (gpg) => {
      const owner = "isv:kubernetes of the kubeadm-ha lab <lab@kubeadm-ha.invalid>";
      const at = (time: string): string[] => ["--passphrase", "", "--faked-system-time", time];
      const to = (file: string): string[] => ["--armor", "--output", path.join(context.out, file)];
      const key = [owner, "rsa2048", "sign", history.expired];
      await gpg(...at(history.created), "--quick-generate-key", ...key);
      await gpg(...to("expired.asc"), "--export");
      const listed = await gpg("--with-colons", "--list-keys");
      const fingerprint = /^fpr:+(\w+)/m.exec(listed)?.[1] ?? "";
      await gpg(...at(history.renewed), "--quick-set-expire", fingerprint, "never");
      await gpg(...to("renewed.asc"), "--export");
      await gpg(...to("private.asc"), "--passphrase", "", "--export-secret-keys");
    });
    chmodSync(path.join(context.out, "private.asc"), 0o600);
  },
};

/**
 * Writes a flat repository for each minor version, with its key in it. The recipe must need {@link kubernetesKey}.
 *
 * @param site the folder that stands for https://pkgs.k8s.io.
 * @param folders for each minor version, such as 37, the folders with its packages.
 */
export async function publishKubernetes(
  context: BuildContext,
  site: string,
  folders: ReadonlyMap<number, readonly string[]>,
): Promise<void> {
  const newest = Math.max(...folders.keys());
  const packages = architecture();
  const repositories = [...folders].map(([minor, sources]) => {
    const root = path.join(site, `core:/stable:/v1.${minor}/deb`);
    for (const source of sources) link(source, path.join(root, packages));
    const key = minor === newest ? "renewed.asc" : "expired.asc";
    copyFileSync(path.join(context.of(kubernetesKey), key), path.join(root, "Release.key"));
    const name = `isv:kubernetes:core:stable:v1.${minor}`;
    const fields = { Origin: `obs://build.opensuse.org/${name}/deb`, Label: name };
    return { root, packages, fields, ...(minor < newest && { signedAt: history.lastOldRelease }) };
  });
  await indexRepositories(context, kubernetesKey, repositories);
}
