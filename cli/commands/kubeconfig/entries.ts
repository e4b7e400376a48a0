// The entries of a kubeconfig (clusters, users and contexts) and their certificates, for `kubeadm-ha kubeconfig`.
import { X509Certificate } from "node:crypto";

import { parseYamlValue } from "../../../config/common/yamlDocument";
import { certificatesIn } from "../../../config/sources/pem";

/** The three lists of a kubeconfig, each with the key under which an item has its fields, as in `users: [{ name, user: FIELDS }]`. */
export const lists = { clusters: "cluster", users: "user", contexts: "context" } as const;

/** The name of one of these lists. */
export type List = keyof typeof lists;

/** What a kubeconfig says of a cluster, a user or a context. */
export type Fields = Readonly<Record<string, unknown>>;

/** A kubeconfig with one cluster and one user, as the stack and kubeadm create them. */
export interface KubeconfigEntries {
  readonly clusterName: string;
  readonly cluster: Fields;
  readonly userName: string;
  readonly user: Fields;
}

/** Reads a kubeconfig with one cluster and one user. */
export function kubeconfigEntriesIn(kubeconfig: string): KubeconfigEntries {
  const { clusters, users } = parseYamlValue(kubeconfig) as {
    clusters: [{ name: string; cluster: Fields }];
    users: [{ name: string; user: Fields }];
  };
  const [{ name: clusterName, cluster }] = clusters;
  const [{ name: userName, user }] = users;
  return { clusterName, cluster, userName, user };
}

/** Returns the CA certificate of a cluster's entry, or the client certificate of a user's; `undefined` if the entry has none. */
export function certificateIn(fields: Fields): X509Certificate | undefined {
  const data = fields["certificate-authority-data"] ?? fields["client-certificate-data"];
  try {
    return new X509Certificate(Buffer.from(String(data), "base64"));
  } catch {
    return undefined;
  }
}

/** Returns the certificates of a cluster's CAs. There are two while the CA is being rotated. */
export function authoritiesIn(cluster: Fields): readonly X509Certificate[] {
  const data = cluster["certificate-authority-data"];
  if (typeof data !== "string") return [];
  const parsed = certificatesIn(Buffer.from(data, "base64").toString());
  return "value" in parsed ? parsed.value : [];
}
