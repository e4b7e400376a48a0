// `kubeadm-ha kubeconfig --merge` adds the cluster to the files that kubectl reads, without touching the entries of other clusters.
// "Incoming" and "ours" mean the stack's kubeconfig, which has one cluster and one user.
import { existsSync, mkdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import path from "node:path";

import { Failure } from "../../../config/common/failure";
import {
  kubeconfigEntriesIn,
  authoritiesIn,
  certificateIn,
  type KubeconfigEntries,
  type Fields,
  type List,
} from "./entries";
import { KubeconfigFile } from "./kubeconfigFile";

/** What a merge has done. */
export interface Merged {
  /** The file that has the credential. */
  readonly file: string;
  /** The merged context, which is the current context now. */
  readonly context: string;
  /** The context that was current before; empty if there was none. */
  readonly formerContext: string;
}

/** The files that kubectl reads, in its order. */
export function kubeconfigPaths(variable = process.env["KUBECONFIG"] ?? ""): readonly string[] {
  const named = variable.split(path.delimiter).filter(Boolean);
  const paths = named.length > 0 ? named : [path.join(homedir(), ".kube", "config")];
  return [...new Set(paths.map((file) => path.resolve(file)))];
}

/**
 * Adds the stack's kubeconfig to the user's files. It follows kubectl's rules: if several files have an entry of one name, the first file
 * counts. New entries go into the first file that exists, or into the last file if none exists.
 *
 * Existing entries only change in two ways: our cluster gets its current CAs, and our user gets the new certificate.
 */
export function mergeKubeconfig(kubeconfig: string, paths: readonly string[]): Merged {
  const targetPath = paths.find((file) => existsSync(file)) ?? paths.at(-1) ?? "";
  if (statSync(targetPath, { throwIfNoEntry: false })?.isFile() === false) {
    throw new Failure(`${targetPath} is not a regular file`, "name a file in $KUBECONFIG");
  }
  mkdirSync(path.dirname(targetPath), { recursive: true, mode: 0o700 });
  return whileLocked(targetPath, () => {
    const target = new KubeconfigFile(targetPath);
    const others = paths
      .filter((file) => file !== targetPath)
      .map((file) => new KubeconfigFile(file));
    return mergeInto(kubeconfigEntriesIn(kubeconfig), target, others);
  });
}

/** Adds the incoming entries. New entries go into `target`, and an existing entry is changed in the file that has it. */
function mergeInto(
  incoming: KubeconfigEntries,
  target: KubeconfigFile,
  others: readonly KubeconfigFile[],
): Merged {
  const files = [target, ...others];
  const fileWith = (list: List, name: string): KubeconfigFile | undefined =>
    files.find((file) => file.find(list, name) !== undefined);
  const { clusterName, contextName } = namesFor(incoming, (list, name) =>
    fileWith(list, name)?.find(list, name),
  );
  // An existing cluster or context keeps its other fields: the user may have given it a tunnel's address or a namespace.
  const clusterFile = fileWith("clusters", clusterName) ?? target;
  const existingCluster = clusterFile.find("clusters", clusterName);
  const caData = "certificate-authority-data";
  const isClusterNewOrChanged = existingCluster?.[caData] !== incoming.cluster[caData];
  if (isClusterNewOrChanged) {
    clusterFile.set("clusters", clusterName, {
      ...(existingCluster ?? incoming.cluster),
      [caData]: incoming.cluster[caData],
    });
  }
  const existingContext = fileWith("contexts", contextName)?.find("contexts", contextName);
  // For a new context, the user's entry gets the same name as the context. An existing context keeps the user that it names.
  if (existingContext === undefined)
    target.set("contexts", contextName, { cluster: clusterName, user: contextName });
  const userName = existingContext === undefined ? contextName : String(existingContext["user"]);
  const userFile = fileWith("users", userName) ?? target;
  userFile.set("users", userName, incoming.user);
  const formerContext = files.map((file) => file.currentContext).find(Boolean) ?? "";
  if (formerContext !== contextName) target.currentContext = contextName;
  const filesToSave = isClusterNewOrChanged ? [userFile, clusterFile, target] : [userFile, target];
  for (const file of new Set(filesToSave)) file.save();
  return { file: userFile.path, context: contextName, formerContext };
}

/**
 * Returns the first names that belong to no other cluster or user. The cluster is called `prod`, or else `prod-2`, and so on. The context
 * is called USER@CLUSTER. The user's entry has that name too, because kubeadm gives the administrator the same name in every cluster.
 */
function namesFor(
  incoming: KubeconfigEntries,
  find: (list: List, name: string) => Fields | undefined,
): { readonly clusterName: string; readonly contextName: string } {
  const cas = authoritiesIn(incoming.cluster);
  const newCertificate = certificateIn(incoming.user);
  // A cluster is ours if any of its CAs has the public key of one of our CAs. This still holds after a CA's validity is extended, which
  // keeps the key, and during a rotation, when the old CA is listed beside the new CA.
  const isOurCluster = (fields: Fields): boolean =>
    authoritiesIn(fields).some(({ publicKey }) => cas.some((ca) => ca.publicKey.equals(publicKey)));
  // A user is ours if one of our CAs has signed the certificate, and it has the same common name as the new certificate.
  const isOurUser = (fields: Fields): boolean => {
    const certificate = certificateIn(fields);
    if (certificate === undefined || !cas.some((ca) => certificate.verify(ca.publicKey)))
      return false;
    return certificate.toLegacyObject().subject.CN === newCertificate?.toLegacyObject().subject.CN;
  };
  const isFreeOrOurs = (list: List, name: string, isOurs: (fields: Fields) => boolean): boolean => {
    const fields = find(list, name);
    return fields === undefined || isOurs(fields);
  };
  for (let count = 1; ; count++) {
    const clusterName = count === 1 ? incoming.clusterName : `${incoming.clusterName}-${count}`;
    const contextName = `${incoming.userName}@${clusterName}`;
    const isOurContext = (fields: Fields): boolean => {
      // A merge names the user's entry like the context. In a copied kubeconfig the entry has another name, so its certificate decides.
      const user = find("users", String(fields["user"]));
      const hasOurUser = fields["user"] === contextName || (user !== undefined && isOurUser(user));
      return fields["cluster"] === clusterName && hasOurUser;
    };
    if (
      isFreeOrOurs("clusters", clusterName, isOurCluster) &&
      isFreeOrOurs("users", contextName, isOurUser) &&
      isFreeOrOurs("contexts", contextName, isOurContext)
    )
      return { clusterName, contextName };
  }
}

/** Holds the lock that kubectl takes before it changes a kubeconfig. */
function whileLocked<T>(file: string, work: () => T): T {
  const lock = `${file}.lock`;
  try {
    writeFileSync(lock, "", { flag: "wx" });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
    throw new Failure(`another program is changing ${file}`, `if none is, delete ${lock}`);
  }
  try {
    return work();
  } finally {
    rmSync(lock, { force: true });
  }
}
