import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";

import type { EtcdAccess } from "../../config/sources/etcdAccess";
import type { authorityNames } from "../../config/sources/ownKeys";
import {
  caValidityHours,
  Certificates,
  type Authority,
  type Leaf,
  type LeafArgs,
} from "./certificates";
import type { StepInputs } from "../engine/command";
import { isInState } from "../engine/existingResources";
import type { CertificatesStep } from "../steps/steps";
import { encryptionKeyOf } from "../kubernetes/render/encryption";
import { joinGroup } from "../kubernetes/render/joinRbac";
import type { ClientAccess } from "../outputs";
import { generatedNames, type OwnIdentity } from "./identity";
import { kubeconfig } from "./render/kubeconfig";

/** The keys and certificates that a step installs on a host (secret). */
export type HostCertificates<S extends CertificatesStep> = Omit<
  StepInputs<S>,
  "HOST_NAME" | "BACKUP_SETTINGS" | "FILES"
>;

/** What a {@link ClusterPki} needs. */
export interface ClusterPkiArgs {
  /** The cluster's name in kubeconfigs. */
  readonly clusterName: string;
  /** The control-plane endpoint, `host:port`: where kubeconfigs point. */
  readonly endpoint: string;
  /** The stack file has `monitoring`. */
  readonly isMonitored: boolean;
  /** The API servers need a key for Secrets. */
  readonly encryptsSecrets: boolean;
  /** The keys that are given instead of generated. */
  readonly own: OwnIdentity;
  /** The files for an existing etcd (secret). The cluster then has no CA for etcd. */
  readonly etcdAccess?: pulumi.Output<EtcdAccess> | undefined;
  /** See `adoptedId`. */
  readonly adoptedId?: string | undefined;
}

/** The key that signs the tokens of service accounts. */
interface SigningKey extends Pick<Authority, "key" | "resource"> {
  readonly publicKey: pulumi.Input<string>;
}

/** Client certificates are valid as long as a generated CA: a new one would change the input of every join. */
const clientValidityHours = caValidityHours;

const administratorName = "kubernetes-admin";
const joinerName = "kubeadm-ha-joiner";

/**
 * The cluster's identity and trust: its id, its CAs (Kubernetes, front proxy, etcd), the service-account key, and the
 * client certificates of the administrator and of joining hosts. All of it is encrypted in the stack's state or its secret `pki`, so no
 * node holds the only copy, and nothing has to be uploaded or fetched for a join.
 *
 * CAs and keys ignore every change of their inputs: nothing may ever replace them by accident.
 */
export class ClusterPki extends pulumi.ComponentResource {
  /** Random, hexadecimal; hosts and the cluster's record carry it. */
  readonly clusterId: pulumi.Output<string>;
  /** Whether the stack has taken the cluster over, or is about to. */
  readonly isAdopted: boolean;
  /** The Kubernetes CA's certificate (PEM, not secret). */
  readonly caCertificate: pulumi.Output<string>;
  /** That CA was given, so it may be an intermediate one. */
  readonly hasOwnCa: boolean;
  /** An administrator's kubeconfig (secret). */
  readonly kubeconfig: pulumi.Output<string>;
  /**
   * A client certificate that can read metrics and health checks, and nothing else: Kubernetes has a role for its group. There is none for
   * etcd, whose client certificates give full access.
   */
  readonly monitoringAccess: pulumi.Output<ClientAccess> | undefined;
  /** Issues etcd's certificates: kubeadm does on stacked control planes, the stack itself with external etcd. That of an existing etcd has no key. */
  readonly etcdAuthority: Authority;
  readonly workerCertificates: HostCertificates<"certificates-worker">;
  readonly encryptsSecrets: boolean;
  /** The key for Secrets, in base64 (secret). A stack that has had one keeps it, because its backups need it. */
  readonly encryptionKey: pulumi.Output<string> | undefined;

  private readonly ca: Authority;
  private readonly frontProxyCa: Authority;
  private readonly serviceAccount: SigningKey;
  private readonly existingEtcdClient: Leaf | undefined;
  private readonly certificates: Certificates;

  /** @param name what the logical names of all resources begin with. */
  constructor(name: string, args: ClusterPkiArgs, opts: pulumi.ComponentResourceOptions) {
    const { clusterName, endpoint, isMonitored, encryptsSecrets, own, adoptedId, etcdAccess } =
      args;
    super("kubeadm-ha:index:ClusterPki", `${name}-pki`, {}, opts);
    const certificates = new Certificates({ parent: this, prefix: name });

    const permanent = certificates.permanent();
    const authority = (which: (typeof authorityNames)[number], commonName: string): Authority => {
      const given = own.keys.get(which);
      return given === undefined
        ? certificates.authority(generatedNames[which], commonName)
        : { key: given.privateKey, certificate: pulumi.output(given.publicPart) };
    };
    this.ca = authority("ca", "kubernetes");
    this.hasOwnCa = own.keys.has("ca");
    this.frontProxyCa = authority("front-proxy-ca", "front-proxy-ca");
    this.etcdAuthority = etcdAccess
      ? { key: pulumi.output(""), certificate: etcdAccess.authorities }
      : authority("etcd/ca", "etcd-ca");
    this.existingEtcdClient = etcdAccess && {
      key: etcdAccess.key,
      certificate: etcdAccess.certificate,
    };
    this.serviceAccount = signingKey(certificates, own);
    const keyName = `${name}-encryption-key`;
    // Not RandomBytes, whose id may be its value, and no id is secret.
    const password =
      own.encryptionKey === undefined && (encryptsSecrets || isInState(keyName))
        ? new random.RandomPassword(keyName, { length: 64, special: false }, permanent)
        : undefined;
    this.encryptsSecrets = encryptsSecrets;
    this.encryptionKey = own.encryptionKey ?? password?.result.apply(encryptionKeyOf);
    // `pulumi destroy --continue-on-error` keeps the id while a host has not been cleaned. With its CA, that host can join again.
    const keys = [this.ca, this.frontProxyCa, this.etcdAuthority, this.serviceAccount];
    const identity = keys.flatMap(({ resource }) => resource ?? []);
    const hasOwnKeys = own.keys.size > 0;
    const keepers = {
      ...own.digests,
      ...(adoptedId !== undefined && { clusterId: adoptedId }),
      ...(etcdAccess && { etcd: "existing" }),
    };
    const id = new random.RandomId(
      `${name}-id`,
      { byteLength: 8, ...((hasOwnKeys || (own.encryptionKey ?? etcdAccess)) && { keepers }) },
      { ...permanent, dependsOn: password ? [...identity, password] : identity },
    );
    this.isAdopted = adoptedId !== undefined;
    this.clusterId = adoptedId === undefined ? id.hex : id.hex.apply(() => adoptedId);
    // Until the id has recorded them, given keys may still change, and certificates that they had signed would be kept.
    const after = hasOwnKeys ? [id] : [];
    this.certificates = new Certificates({ parent: this, prefix: name, after });

    const administrator = this.client("administrator", this.ca, {
      commonName: administratorName,
      // kubeadm binds this group to cluster-admin; unlike system:masters it can be revoked.
      organization: "kubeadm:cluster-admins",
    });
    const joiner = this.client("joiner", this.ca, {
      commonName: joinerName,
      organization: joinGroup,
    });

    this.caCertificate = this.ca.certificate;
    const kubeconfigOf = (userName: string, client: Leaf): pulumi.Output<string> =>
      this.accessWith(client).apply((access) =>
        kubeconfig({ clusterName, userName, endpoint, ...access }),
      );
    this.kubeconfig = kubeconfigOf(administratorName, administrator);
    this.workerCertificates = {
      CA_CERTIFICATE: this.caCertificate,
      JOIN_KUBECONFIG: kubeconfigOf(joinerName, joiner),
    };
    const reader = { commonName: "kubeadm-ha-monitoring", organization: "system:monitoring" };
    const monitoring = isMonitored
      ? this.accessWith(this.client("monitoring", this.ca, reader))
      : undefined;
    this.monitoringAccess = monitoring;
    // The commands read them here: a program need not export them, and a first run that fails has no stack outputs.
    this.registerOutputs({ kubeconfig: this.kubeconfig, ...(monitoring && { monitoring }) });
  }

  /**
   * @param externalEtcdClient the API servers' certificate for an external etcd. With stacked etcd, control planes get
   *   the key of its CA, with which kubeadm issues what the members need.
   */
  controlPlaneCertificates(
    externalEtcdClient: Leaf | undefined,
  ): HostCertificates<"certificates-control-plane"> {
    const etcdClient =
      externalEtcdClient ??
      this.existingEtcdClient ??
      this.client("etcd-client", this.etcdAuthority, { commonName: "kubeadm-ha-etcd-client" });
    const { ca, frontProxyCa, etcdAuthority, serviceAccount } = this;
    return {
      ...this.workerCertificates,
      CA_KEY: ca.key,
      FRONT_PROXY_CA_CERTIFICATE: frontProxyCa.certificate,
      FRONT_PROXY_CA_KEY: frontProxyCa.key,
      ETCD_CA_CERTIFICATE: etcdAuthority.certificate,
      ETCD_CA_KEY: externalEtcdClient === undefined ? etcdAuthority.key : "",
      ETCD_CLIENT_CERTIFICATE: etcdClient.certificate,
      ETCD_CLIENT_KEY: etcdClient.key,
      SERVICE_ACCOUNT_KEY: serviceAccount.key,
      SERVICE_ACCOUNT_PUBLIC_KEY: serviceAccount.publicKey,
      ADMIN_KUBECONFIG: this.kubeconfig,
    };
  }

  private accessWith({ certificate, key }: Leaf): pulumi.Output<ClientAccess> {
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

  private client(
    name: string,
    ca: Authority,
    subject: Pick<LeafArgs, "commonName" | "organization">,
  ): Leaf {
    const validityHours = clientValidityHours;
    return this.certificates.leaf(name, ca, { ...subject, use: "client", validityHours });
  }
}

function signingKey(certificates: Certificates, own: OwnIdentity): SigningKey {
  const given = own.keys.get("sa");
  if (given !== undefined) return { key: given.privateKey, publicKey: given.publicPart };
  // As kubeadm's default: some identity services of clouds only accept tokens that are signed with RS256.
  const resource = certificates.rsaKey(generatedNames.sa);
  return { key: resource.privateKeyPem, publicKey: resource.publicKeyPem, resource };
}
