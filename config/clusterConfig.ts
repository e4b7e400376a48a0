// Turns a stack file into the ClusterConfig from which the components build the cluster: validated settings, the local files that they
// name, rendered charts, and secrets wrapped as Pulumi secrets. The Pulumi program does this once, at the start of every run.
import * as pulumi from "@pulumi/pulumi";

import { allAddonsOf } from "./allAddons";
import { renderCharts, type RenderedCharts } from "./charts/renderCharts";
import { etcdChecksumsOf } from "./checks/localFileProblems";
import { warningsOf } from "./checks/warnings";
import { objectionText } from "./common/failure";
import { sha256Of } from "./common/sha256";
import type { Architecture } from "./facts/etcdReleases";
import type { Spec } from "./schema/spec";
import { InvalidStackFile, resolveSettings, type StackSettings } from "./settings/stackSettings";
import type { Addon } from "./sources/addons";
import { parseBackupCredentials, type BackupCredentials } from "./sources/backupCredentials";
import { readCaFile } from "./sources/caFile";
import { parseChartSecrets } from "./sources/chartSecrets";
import { parseSecretFiles, type ControlPlaneFiles } from "./sources/controlPlaneFiles";
import { parseEtcdAccess, type EtcdAccess } from "./sources/etcdAccess";
import { parseEncryptionKey, parseOwnKeys, type OwnKeyName } from "./sources/ownKeys";
import { readLocalFile } from "./sources/readLocalFile";
import { parseRegistryPasswords, type RegistryPasswords } from "./sources/registryPasswords";
import type { StackFile } from "./sources/stackFile";

/** A private key that the user supplies in the secret `pki`. */
export interface GivenKey {
  /** The private key, as a secret. */
  readonly privateKey: pulumi.Output<string>;
  /** A CA's certificate, or the public key of the service accounts. It is an Output only in a preview that does not know it yet. */
  readonly publicPart: string | pulumi.Output<string>;
}

/** The keys of the secret `pki`. */
export type GivenKeys = ReadonlyMap<OwnKeyName, GivenKey>;

/** The key with which the API servers encrypt Kubernetes' Secrets, if the user supplies it in the stack's secret `pki`. */
export interface GivenEncryptionKey {
  /** The key in base64, as a secret. After rotations it is a list of keys, separated by spaces. */
  readonly key: pulumi.Output<string>;
  /** The key's SHA-256; `undefined` if the key is not known. */
  readonly digest?: string;
}

/**
 * The settings, secrets, and the contents of the local files that the settings name. {@link resolveConfig} leaves five fields to its
 * callers: `shortensKey`, `repeats` and `movesEndpoint` come from Pulumi's state, and `args` and `createdBy` from a user's own program.
 */
export interface ClusterConfig extends StackSettings {
  /** The SSH private key as a secret; `undefined` if an SSH agent is used. */
  readonly sshPrivateKey: pulumi.Output<string> | undefined;
  /**
   * Whether the steps get the SSH key in its most compact format, which saves space, because Pulumi's state has a copy for each step. It is
   * false for a cluster whose state has the key in OpenSSH's longer format. Default: false.
   */
  readonly shortensKey?: boolean;
  /** The public key of the mirror's apt repository, ASCII-armored. */
  readonly aptKey: string | undefined;
  /** The user's own CNI manifest (`network.cni.plugin: manifest`), or the objects of the pod network's chart. */
  readonly cniManifest: string | undefined;
  /** The manifest of each add-on, including `ingress` and `localStorage`. A manifest may contain Secrets. */
  readonly addons: readonly Addon[];
  /** The rendered charts of the add-ons and of the pod network. Default: none. */
  readonly charts?: RenderedCharts;
  /** SHA-256 of an external etcd's release archives, by architecture. */
  readonly etcdChecksums: Partial<Record<Architecture, string>>;
  /** The password and the keys of the backup repository, as a secret. */
  readonly backupCredentials: pulumi.Output<BackupCredentials>;
  /** Files on the control plane nodes that nobody else may read, as a secret. */
  readonly secretFiles: pulumi.Output<ControlPlaneFiles>;
  /** The certificates of the CAs in `registries`, by host. */
  readonly registryCas: ReadonlyMap<string, string>;
  /** The passwords of `registries`, as a secret. */
  readonly registryPasswords: pulumi.Output<RegistryPasswords>;
  /** The CAs and the service account key that the stack does not generate. Default: none. */
  readonly pki?: GivenKeys;
  /** The user's key for encrypting Secrets. Default: the stack generates a key if it needs one. */
  readonly encryptionKey?: GivenEncryptionKey;
  /** The CA's certificate and the client credentials for an existing etcd, as a secret; `undefined` with another topology. */
  readonly etcdAccess?: pulumi.Output<EtcdAccess>;
  /** Whether the stack file has a list `workers`, even an empty one. A run refuses to erase all workers if the list is only missing. */
  readonly listsWorkers: boolean;
  /**
   * Makes Pulumi repeat the steps of whatever a failed run may have left half changed: a host, "the cluster" or "the add-ons". Such a part
   * gets a new number here, as in `{ cp1: 2 }`. Its steps have that number as a parameter, and so run again.
   */
  readonly repeats?: Readonly<Record<string, number>>;
  /** Whether the stack has the steps that move the cluster to another endpoint. The steps stay after a move (`endpointMoveOf`). */
  readonly movesEndpoint?: boolean;
  /** The settings as a user's program has passed them to the component; `undefined` if the settings come from a stack file. */
  readonly args?: Readonly<Record<string, unknown>>;
  /** If a user's program creates the machines: their Pulumi resources, by the host's name. A host's steps depend on them. */
  readonly createdBy?: ReadonlyMap<string, pulumi.Input<pulumi.Resource[]>>;
}

/**
 * Validates a stack file, reads the local files that it names, and renders its charts.
 *
 * @throws RunError with every problem and its path.
 */
export function resolveConfig(file: StackFile): ClusterConfig {
  const settings = orRunError(() => resolveSettings(file));
  const { spec } = settings;
  for (const warning of warningsOf(file, spec)) void pulumi.log.warn(objectionText(warning));
  const encryptionKey = parseEncryptionKey(file.pki);
  const { apt } = spec.mirror;
  const { cni } = spec.network;
  const etcdAccess = parseEtcdAccess(file.pki);
  const passwords = parseRegistryPasswords(file.registryPasswords);
  const areSecretsUnknown = file.unreadSecrets?.includes("chartSecrets") === true;
  const secrets = areSecretsUnknown ? undefined : parseChartSecrets(file.chartSecrets);
  const charts = orRunError(() =>
    renderCharts(spec, { fileName: file.fileName, passwords, secrets }),
  );
  return {
    ...settings,
    sshPrivateKey: sshPrivateKey(spec, file.sshPrivateKey),
    aptKey: apt && readLocalFile(apt.keyFile)?.trim(),
    cniManifest:
      cni.plugin === "manifest" ? readLocalFile(cni.file) : charts.network?.applied.manifest,
    addons: allAddonsOf(spec, charts, "applied", settings.lostHosts),
    charts,
    listsWorkers: Array.isArray(file.values["workers"]),
    etcdChecksums: etcdChecksumsOf(spec),
    backupCredentials: pulumi.secret(parseBackupCredentials(file.backupCredentials)),
    secretFiles: pulumi.secret(parseSecretFiles(file.secretFiles)),
    ...(encryptionKey !== undefined && { encryptionKey: givenEncryptionKey(encryptionKey) }),
    registryCas: new Map(
      spec.registries.flatMap(({ host, caFile }) =>
        caFile === undefined ? [] : [[host, readCaFile(caFile) ?? ""] as const],
      ),
    ),
    registryPasswords: pulumi.secret(passwords),
    ...(file.pki !== undefined && { pki: givenKeys(file.pki) }),
    ...(etcdAccess && { etcdAccess: pulumi.secret(etcdAccess) }),
  };
}

function givenKeys(secret: string): GivenKeys {
  return new Map(
    [...parseOwnKeys(secret)].map(([name, key]) => [
      name,
      { ...key, privateKey: pulumi.secret(key.privateKey) },
    ]),
  );
}

function givenEncryptionKey(key: string): GivenEncryptionKey {
  return { key: pulumi.secret(key), digest: sha256Of(key) };
}

/** Turns an invalid stack file's error into a RunError, which Pulumi shows without a stack trace. */
function orRunError<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw error instanceof InvalidStackFile ? new pulumi.RunError(error.message) : error;
  }
}

/** Returns the key from the secret `sshPrivateKey`, or else from `ssh.privateKeyFile`; `undefined` with an SSH agent. */
function sshPrivateKey(
  { ssh: { agent, privateKeyFile } }: Spec,
  secretKey: string | undefined,
): pulumi.Output<string> | undefined {
  if (agent) return undefined;
  const text = secretKey ?? (privateKeyFile && readLocalFile(privateKeyFile));
  return text === undefined ? undefined : pulumi.secret(text);
}
