import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";

import type { GivenEncryptionKey, GivenKeys } from "../../../config/clusterConfig";
import type { EtcdAccess } from "../../../config/sources/etcdAccess";
import { ownKeyNames } from "../../../config/sources/ownKeys";
import type { StepInputs } from "../../engine/command";
import { RecordKeeper } from "../../engine/recordKeeper";
import { adminGroup } from "../../render/keys/accessRbac";
import { kubeconfig } from "../../render/keys/kubeconfig";
import { hasUsersCa, type KeyState } from "../../state/keyState";
import type { ClientAccess } from "../../state/outputs";
import type { StackState } from "../../state/state";
import { droppedKeys } from "../../steps/common";
import { yesIf } from "../../steps/definition";
import type { CertificatesStep, ValuesOf } from "../../steps/steps";
import { Certificates, type Leaf, type LeafArgs } from "./certificates";
import { identityDigests } from "./identity";
import { keyRecordOf } from "./keyRecord";
import { secretKeysOf } from "./secretKeys";
import { trustWithoutKey, trustOf, type Signer, type Trust } from "./signers";

/** The parameters of a step that installs keys and certificates on a host (secret), without the two that come from elsewhere. */
export type HostCertificates<S extends CertificatesStep> = Omit<
  StepInputs<S>,
  "BACKUP_SETTINGS" | "FILES"
>;

/** What a {@link ClusterPki} needs. */
export interface ClusterPkiArgs {
  /** The cluster's name in kubeconfigs. */
  readonly clusterName: string;
  /** The API's endpoint in kubeconfigs, as `host:port`. */
  readonly endpoint: string;
  /** Whether the stack file has `monitoring`. */
  readonly isMonitored: boolean;
  /** Whether the API servers need a key to encrypt Secrets. */
  readonly encryptsSecrets: boolean;
  /** The keys that the cluster is to have. */
  readonly keys: KeyState;
  /** The key for Secrets, if the user supplies it in the secret `pki`. */
  readonly encryptionKey?: GivenEncryptionKey | undefined;
  /** The files for an existing etcd (secret). The cluster then has no CA for etcd. */
  readonly etcdAccess?: pulumi.Output<EtcdAccess> | undefined;
  /** The id of a cluster that the stack takes over, which is used instead of a random id. */
  readonly adoptedId?: string | undefined;
  /** What earlier runs have done. */
  readonly state: StackState;
}

const administratorName = "kubernetes-admin";

/**
 * The cluster's identity and trust: its id, its CAs (Kubernetes, front proxy, etcd), the service-account key, and the
 * administrator's client certificates. All of it is encrypted in the stack's state or its secret `pki`, so no node holds the only copy.
 *
 * CAs and keys ignore every change of their inputs: nothing may ever replace them by accident. New keys are new resources.
 * The base class, `RecordKeeper`, keeps Pulumi from replacing this component, because later runs read its outputs.
 */
export class ClusterPki extends RecordKeeper {
  /** A random hexadecimal id, which tells this cluster's hosts and backups from those of another cluster. */
  readonly clusterId: pulumi.Output<string>;
  /** Whether the stack has taken the cluster over, or is about to. */
  readonly isAdopted: boolean;
  /** Which version of each key the cluster uses, and how far a rotation has come. */
  readonly keys: KeyState;
  /** The step parameter that lists the keys that rotations have dropped. With that list, a host refuses a run from an older state. */
  readonly droppedKeys: ValuesOf<typeof droppedKeys>;
  /** The certificate of the Kubernetes CA, or the old and the new one during a rotation (PEM, not secret). */
  readonly caCertificate: pulumi.Output<string>;
  /** The certificate of the front proxy's CA, or the old and the new one during a rotation (PEM, not secret). */
  readonly frontProxyCertificate: pulumi.Output<string>;
  /** Whether the user has supplied the Kubernetes CA, which may then be an intermediate CA. */
  readonly hasOwnCa: boolean;
  /** The stack's kubeconfig, for an administrator (secret). */
  readonly kubeconfig: pulumi.Output<string>;
  /**
   * A client certificate for Prometheus. Its group, system:monitoring, may only read metrics and health checks. There is no such
   * certificate for etcd, because every client certificate of etcd gives full access.
   */
  readonly monitoringAccess: pulumi.Output<ClientAccess> | undefined;
  /** etcd's CA. For a stacked etcd kubeadm signs with it, and for an external etcd the stack does. For an existing etcd it has no key. */
  readonly etcdTrust: Trust;
  readonly encryptsSecrets: boolean;
  /** The configuration with the keys for Secrets (secret). A stack that has had one keeps it, because its backups need it. */
  readonly encryptionConfiguration: pulumi.Output<string> | undefined;

  private readonly ca: Trust;
  private readonly frontProxyCa: Trust;
  private readonly serviceAccount: Trust;
  private readonly existingEtcdClient: Leaf | undefined;
  private readonly clientCertificates: Certificates;
  /** The kubeconfig that the steps on control plane nodes use (secret). */
  private readonly stepsKubeconfig: pulumi.Output<string>;

  /** @param name the prefix of the logical names of all resources. */
  constructor(name: string, args: ClusterPkiArgs, opts: pulumi.ComponentResourceOptions) {
    const { clusterName, endpoint, isMonitored, encryptsSecrets, keys, adoptedId, etcdAccess } =
      args;
    super("kubeadm-ha:index:ClusterPki", `${name}-pki`, opts);
    const certificates = new Certificates({ parent: this, prefix: name });
    const neverReplaced = certificates.permanent();

    this.keys = keys;
    this.droppedKeys = keys.dropped.length > 0 ? { DROPPED_KEYS: keys.dropped.join("\n") } : {};
    // Of an existing etcd's CA, the stack has only the certificates.
    this.ca = trustOf(certificates, keys, "ca");
    this.hasOwnCa = hasUsersCa(keys);
    this.frontProxyCa = trustOf(certificates, keys, "front-proxy-ca");
    this.etcdTrust = etcdAccess
      ? trustWithoutKey(etcdAccess.authorities)
      : trustOf(certificates, keys, "etcd/ca");
    this.existingEtcdClient = etcdAccess && {
      key: etcdAccess.key,
      certificate: etcdAccess.certificate,
    };
    this.serviceAccount = trustOf(certificates, keys, "sa");
    const encryptionKeys = secretKeysOf(name, args, neverReplaced);
    this.encryptsSecrets = encryptsSecrets;
    this.encryptionConfiguration = encryptionKeys?.configuration;

    // The id depends on the keys for the sake of `pulumi destroy --continue-on-error`. If a host cannot be erased, Pulumi keeps the id, and
    // therefore the keys too. So that host can join again.
    const keyResources = [this.ca, this.frontProxyCa, this.etcdTrust, this.serviceAccount].flatMap(
      ({ signer }) => signer.resource ?? [],
    );
    const givenKeys = givenKeysOf(keys);
    const id = new random.RandomId(`${name}-id`, idArgsOf(args, givenKeys), {
      ...neverReplaced,
      dependsOn: [...keyResources, ...(encryptionKeys?.resources ?? [])],
    });
    this.isAdopted = adoptedId !== undefined;
    // An adopted cluster keeps its id. The `apply` only makes that value wait for the resource, which records it.
    this.clusterId = adoptedId === undefined ? id.hex : id.hex.apply(() => adoptedId);
    // Until the id has recorded the digests of the keys in the secret `pki`, the user may still exchange those keys. A certificate is never
    // issued again, so the client certificates wait for the id.
    const after = givenKeys.size > 0 ? [id] : [];
    this.clientCertificates = new Certificates({ parent: this, prefix: name, after });

    this.caCertificate = this.ca.bundle;
    this.frontProxyCertificate = this.frontProxyCa.bundle;
    const { signer, newest } = this.ca;
    // A higher number gives a new certificate with a new group, and the old group loses its rights.
    const { credentials } = keys;
    const kubeconfigOf = (
      resource: string,
      ca: Signer,
      userName: string,
      organization: string,
    ): pulumi.Output<string> =>
      this.clientAccessWith(
        this.clientCertificate(resource, ca, { commonName: userName, organization }),
      ).apply((access) => kubeconfig({ clusterName, userName, endpoint, ...access }));
    // kubeadm binds this group to cluster-admin, so the steps have their rights in every cluster and in every snapshot.
    const stepsGroup = "kubeadm:cluster-admins";
    this.stepsKubeconfig = kubeconfigOf("administrator", signer, administratorName, stepsGroup);
    // In a cluster from before version 0.8.0, the user shares the steps' kubeconfig. Otherwise the user gets one that can be revoked.
    this.kubeconfig = keys.sharesKubeconfig
      ? this.stepsKubeconfig
      : kubeconfigOf(
          `kubeconfig-${credentials}`,
          newest,
          administratorName,
          adminGroup(credentials),
        );
    const monitoringSubject = {
      commonName: "kubeadm-ha-monitoring",
      organization: "system:monitoring",
    };
    const monitoring = isMonitored
      ? this.clientAccessWith(this.clientCertificate("monitoring", newest, monitoringSubject))
      : undefined;
    this.monitoringAccess = monitoring;
    // The commands of `kubeadm-ha` read these outputs of the component. They cannot rely on the stack's outputs: a user's program need not
    // export any, and a failed first run leaves none.
    this.registerOutputs({
      kubeconfig: this.kubeconfig,
      ...(monitoring && { monitoring }),
      keys: keyRecordOf(keys),
    });
  }

  /**
   * Returns the keys and certificates that are installed on a control plane node.
   *
   * @param externalEtcdClient the API servers' certificate for an external etcd. With stacked etcd, the nodes get the key of etcd's CA
   *   instead, with which kubeadm issues the members' certificates.
   */
  controlPlaneCertificates(
    externalEtcdClient: Leaf | undefined,
  ): HostCertificates<"certificates-control-plane"> {
    const { ca, frontProxyCa, etcdTrust, serviceAccount } = this;
    // An external or an existing etcd comes with a client certificate. Only for a stacked etcd is one created here.
    const etcdClient =
      externalEtcdClient ??
      this.existingEtcdClient ??
      this.clientCertificate("etcd-client", etcdTrust.signer, {
        commonName: "kubeadm-ha-etcd-client",
      });
    return {
      CA_CERTIFICATE: this.caCertificate,
      CA_KEY: ca.signer.key,
      FRONT_PROXY_CA_CERTIFICATE: frontProxyCa.bundle,
      FRONT_PROXY_CA_KEY: frontProxyCa.signer.key,
      ETCD_CA_CERTIFICATE: etcdTrust.bundle,
      ETCD_CA_KEY: externalEtcdClient === undefined ? etcdTrust.signer.key : "",
      ETCD_CLIENT_CERTIFICATE: etcdClient.certificate,
      ETCD_CLIENT_KEY: etcdClient.key,
      SERVICE_ACCOUNT_KEY: serviceAccount.signer.key,
      SERVICE_ACCOUNT_PUBLIC_KEY: serviceAccount.bundle,
      ADMIN_KUBECONFIG: this.stepsKubeconfig,
      // In the first phase of a rotation, the old CA still signs, and the nodes get the new CA besides.
      ...(ca.newest !== ca.signer && {
        NEXT_CA_CERTIFICATE: ca.newest.certificate,
        NEXT_CA_KEY: ca.newest.key,
      }),
      ...this.droppedKeys,
    };
  }

  /** Returns the parameters that tell a restore whether keys have changed or were revoked. The snapshot may be older than that change. */
  restoredKeys(): Pick<
    StepInputs<"restore-etcd">,
    "CURRENT_CAS" | "CURRENT_PROXY_CAS" | "HAS_REVOKED"
  > {
    const hasChanged = this.keys.stage > 0;
    return {
      CURRENT_CAS: hasChanged ? this.caCertificate : undefined,
      CURRENT_PROXY_CAS: hasChanged ? this.frontProxyCertificate : undefined,
      HAS_REVOKED: yesIf(this.keys.credentials > 1),
    };
  }

  private clientAccessWith({ certificate, key }: Leaf): pulumi.Output<ClientAccess> {
    return pulumi.secret(
      pulumi
        .all([this.caCertificate, certificate, key])
        .apply(([caCertificate, clientCertificate, clientKey]) => ({
          caCertificate,
          clientCertificate,
          clientKey,
        })),
    );
  }

  private clientCertificate(
    name: string,
    ca: Signer,
    subject: Pick<LeafArgs, "commonName" | "organization">,
  ): Leaf {
    // The suffix differs for each version of the CA, so a new CA gives a new resource.
    return this.clientCertificates.leaf(name + ca.suffix, ca, { ...subject, use: "client" });
  }
}

/** Returns the keys that the user supplies in the secret `pki`, and that the stack therefore does not generate. */
function givenKeysOf(keys: KeyState): GivenKeys {
  return new Map(
    ownKeyNames.flatMap((name) => {
      const { given } = keys.versions[name];
      return given ? [[name, given] as const] : [];
    }),
  );
}

/**
 * Builds the arguments of the cluster's random id. `keepers` is a map that Pulumi stores with the id. Here it records what no later run may
 * change, and identity.ts compares it with the stack file.
 */
function idArgsOf(
  { encryptionKey, adoptedId, etcdAccess }: ClusterPkiArgs,
  givenKeys: GivenKeys,
): random.RandomIdArgs {
  const keepers = {
    ...identityDigests(givenKeys, encryptionKey),
    ...(adoptedId !== undefined && { clusterId: adoptedId }),
    ...(etcdAccess && { etcd: "existing" }),
  };
  const hasKeepers = givenKeys.size > 0 || encryptionKey !== undefined || etcdAccess !== undefined;
  return { byteLength: 8, ...(hasKeepers && { keepers }) };
}
