// A user's Pulumi program can pass the settings as arguments of `HighlyAvailableCluster`, instead of in a stack file. This file turns those
// arguments into the same configuration that a stack file gives. Arguments may be Outputs, so they are awaited ("settled") first.
//
// A secret is "unread" if its real value is not available: a preview may not know it yet, and Pulumi's mocks in a unit test make values up.
// An unread secret is not validated, and stays an Output.
import * as pulumi from "@pulumi/pulumi";

import { isMocked } from "../components/engine/isMocked";
import { settle } from "../components/engine/settle";
import { resolveConfig, type ClusterConfig, type GivenKeys } from "../config/clusterConfig";
import { advisesSetSecret } from "../config/common/setSecret";
import { valueAt } from "../config/common/tree";
import type { HostAddress } from "../config/schema/spec";
import { problemsText } from "../config/settings/stackSettings";
import { parseBackupCredentials } from "../config/sources/backupCredentials";
import { encryptionKeyFile } from "../config/sources/encryptionKey";
import { ownKeyNames } from "../config/sources/ownKeys";
import {
  secretKeys,
  splitSecrets,
  type SecretKey,
  type StackFile,
} from "../config/sources/stackFile";
import type { HighlyAvailableClusterArgs } from "./args";
import { settleSettings, type SettledSettings } from "./settleSettings";

/**
 * Waits for a component's arguments, and validates them as a stack file.
 *
 * @throws RunError with every problem and its path.
 */
export async function configOfArgs(
  name: string,
  args: HighlyAvailableClusterArgs,
): Promise<ClusterConfig> {
  const { secrets: givenSecrets, settings } = splitSecrets<unknown>({ ...args });
  const [settled, secrets] = await Promise.all([
    settleSettings(settings),
    settleSecrets(givenSecrets),
  ]);
  const { values, problems } = settled;
  // Messages begin with the stack file's name. There is no file here, so they name the cluster.
  const fileName = `The cluster ${name}`;
  const isRealRun = !pulumi.runtime.isDryRun() && !isMocked();
  // Only a preview or a test can do without a secret's value.
  const missingSecrets = isRealRun ? secrets.unread : [];
  const allProblems = [
    ...problems,
    ...missingSecrets.map((path) => ({
      path,
      message: "is not known, because its resource has failed or was left out",
    })),
  ];
  if (allProblems.length > 0) throw new pulumi.RunError(problemsText(fileName, allProblems));

  const config = validatedConfigOf({
    fileName,
    defaultName: pulumi.getStack(),
    values,
    // The checks demand that a stack file's secrets are encrypted. Arguments have no file, so all count as encrypted.
    encryptedKeys: secretKeys,
    ...secrets.texts,
    unreadSecrets: secrets.unread,
  });
  const hostNames = config.logins.keys();
  return {
    ...config,
    ...unreadSecretsAsOutputs(args, config, secrets.unread),
    // The state stores the arguments, because no stack file has them.
    args: values,
    createdBy: resourcesByHost(settled, hostNames),
  };
}

/**
 * Returns the parts of the configuration that come from unread secrets, as Outputs. No host ever gets their values: a real run has no
 * unread secrets, and a preview skips `apply` for an unknown value. So the placeholder "mocked" below is only meant for unit tests.
 */
function unreadSecretsAsOutputs(
  args: HighlyAvailableClusterArgs,
  { spec }: ClusterConfig,
  unread: readonly SecretKey[],
): Partial<ClusterConfig> {
  const isUnread = (key: SecretKey): boolean => unread.includes(key);
  const needsSshKey = isUnread("sshPrivateKey") && !spec.ssh.agent;
  return {
    ...(needsSshKey && { sshPrivateKey: pulumi.secret(args.sshPrivateKey ?? "") }),
    ...(isUnread("backupCredentials") && {
      backupCredentials: pulumi.secret(args.backupCredentials).apply(parseBackupCredentials),
    }),
    ...(isUnread("secretFiles") && {
      secretFiles: pulumi.secret(args.secretFiles).apply((files) => files ?? {}),
    }),
    ...(isUnread("registryPasswords") && {
      registryPasswords: pulumi
        .secret(args.registryPasswords)
        .apply((passwords) => passwords ?? {}),
    }),
    ...(isUnread("pki") && unreadPkiAsOutputs(args.pki, spec.etcd.topology === "existing")),
  };
}

/**
 * Returns stand-ins for the three things that an unread `pki` can give: the key that encrypts Secrets, the CAs' keys, and the certificates
 * for an etcd that the user manages. `pki` maps file names to their texts.
 */
function unreadPkiAsOutputs(
  pki: HighlyAvailableClusterArgs["pki"],
  hasExistingEtcd: boolean,
): Partial<ClusterConfig> {
  const hasEncryptionKey = Object.hasOwn(pki ?? {}, encryptionKeyFile);
  const mockedEtcdAccess = { authorities: "mocked", certificate: "mocked", key: "mocked" };
  return {
    ...(hasEncryptionKey && { encryptionKey: { key: pulumi.secret(pki).apply(() => "mocked") } }),
    pki: unreadKeys(pki ?? {}),
    ...(hasExistingEtcd && { etcdAccess: pulumi.secret(pki).apply(() => mockedEtcdAccess) }),
  };
}

/** Returns a stand-in for each key that `pki` has, such as `ca.key`. If `pki` as a whole is still pending, every key counts as given. */
function unreadKeys(pki: NonNullable<HighlyAvailableClusterArgs["pki"]>): GivenKeys {
  const isPending = pulumi.Output.isInstance(pki) || pki instanceof Promise;
  const names = ownKeyNames.filter((name) => isPending || `${name}.key` in pki);
  const privateKey = pulumi.secret(pki).apply(() => "mocked");
  const key = { privateKey, publicPart: pulumi.unsecret(privateKey) };
  return new Map(names.map((name) => [name, key]));
}

/** Validates the arguments, and builds the configuration. If an error advises `kubeadm-ha set-secret`, a hint for programs is added. */
function validatedConfigOf(file: StackFile): ClusterConfig {
  try {
    return resolveConfig(file);
  } catch (error) {
    if (!pulumi.RunError.isInstance(error) || !advisesSetSecret(error.message)) throw error;
    const instead = `Instead of \`kubeadm-ha set-secret\`, use the cluster's arguments ${secretKeys.join(", ")}.`;
    throw new pulumi.RunError(`${error.message}\n${instead}`);
  }
}

interface SettledSecrets {
  /** The known secrets as texts, in the form that a stack file has. */
  readonly texts: Readonly<Partial<Record<SecretKey, string>>>;
  /** The secrets that a preview does not know, or that mocks have made up. */
  readonly unread: readonly SecretKey[];
}

/** Awaits the given secrets, and divides them into known and unread ones. */
async function settleSecrets(given: Partial<Record<SecretKey, unknown>>): Promise<SettledSecrets> {
  const texts: Partial<Record<SecretKey, string>> = {};
  const unread: SecretKey[] = [];
  for (const key of secretKeys.filter((secretKey) => given[secretKey] !== undefined)) {
    const { known } = await settle(pulumi.output(given[key]));
    if (known === undefined || isMocked()) unread.push(key);
    else texts[key] = typeof known.value === "string" ? known.value : JSON.stringify(known.value);
  }
  return { texts, unread };
}

/**
 * Finds the resources that each host's machine consists of, so that Pulumi deletes them only after the host's teardown. A host depends on
 * the Outputs in its own entry, and on the Outputs outside all entries, such as the jump host's address.
 */
function resourcesByHost(
  { values, outputs }: SettledSettings,
  hosts: Iterable<string>,
): ClusterConfig["createdBy"] {
  const byHost = new Map<string, pulumi.Output<unknown>[]>();
  const ofAllHosts: pulumi.Output<unknown>[] = [];
  for (const [path, output] of outputs) {
    const host = hostNameAt(path, values);
    if (host === undefined) ofAllHosts.push(output);
    else byHost.getOrInsert(host, []).push(output);
  }
  // The Output's value is an empty list on purpose. In `dependsOn`, an Output also makes Pulumi wait for the resources that it was computed
  // from, even if its value is unknown. `pulumi.all` passes those resources on.
  const resourcesOf = (host: string): pulumi.Output<pulumi.Resource[]> =>
    pulumi.all([...(byHost.get(host) ?? []), ...ofAllHosts]).apply((): pulumi.Resource[] => []);
  return new Map([...hosts].map((host) => [host, resourcesOf(host)]));
}

/** Returns the host in whose entry a path is: the third worker for `workers[2].address`, and `undefined` for `ssh.bastion.host`. */
function hostNameAt(path: string, values: SettledSettings["values"]): string | undefined {
  const [, list, index] = /^(controlPlanes|workers|\w+\.hosts)\[(\d+)\]/.exec(path) ?? [];
  if (list === undefined) return undefined;
  return (valueAt(values, list) as readonly HostAddress[])[Number(index)]?.name;
}
