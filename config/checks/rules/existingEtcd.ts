import type { Problem } from "../problem";
import type { Settings } from "./rule";

/** Each endpoint of an existing etcd is listed once. */
export function duplicateEndpointProblems({ etcd }: Settings<"etcd">): Problem[] {
  if (etcd.topology !== "existing") return [];
  return etcd.endpoints.flatMap((url, i) =>
    etcd.endpoints.indexOf(url) === i
      ? []
      : [{ path: `etcd.endpoints[${i}]`, message: `${url} is listed twice; remove one` }],
  );
}

/** A repository would stay empty, while the user counts on it. */
export function existingEtcdBackupProblems({
  etcd,
  backup,
}: Settings<"etcd" | "backup">): Problem[] {
  if (etcd.topology !== "existing" || backup.repository === undefined) return [];
  const message =
    "kubeadm-ha makes no backups of an existing etcd; remove this setting, and back etcd up yourself";
  return [{ path: "backup.repository", message }];
}

/** A restore replaces the data on etcd's hosts. */
export function existingEtcdRestoreProblems({
  etcd,
  restore,
}: Settings<"etcd" | "restore">): Problem[] {
  if (etcd.topology !== "existing" || restore === undefined) return [];
  const message =
    "kubeadm-ha cannot restore an existing etcd; remove this section, and restore etcd with its own tools";
  return [{ path: "restore", message }];
}
