import { isIPv4 } from "node:net";

import * as pulumi from "@pulumi/pulumi";

import type { ExternalEtcdSpec } from "../../../config/schema/spec";
import { Certificates, type Leaf, type LeafArgs } from "../pki/certificates";
import type { HostCertificates } from "../pki/clusterPki";
import type { Trust } from "../pki/signers";

/** What an {@link EtcdPki} needs. */
export interface EtcdPkiArgs {
  /** The section `etcd` of the stack file. */
  readonly etcd: ExternalEtcdSpec;
  /** The cluster's etcd CA. */
  readonly trust: Trust;
  /** The resource after which all hosts have passed their preflights. Certificates wait for it, so a refused run issues none. */
  readonly hostsReady: pulumi.Resource;
}

/** A member's certificates. */
interface MemberCertificates {
  readonly server: Leaf;
  readonly peer: Leaf;
}

/**
 * The certificates of an external etcd: a server and a peer certificate for each member, a client certificate for the API servers, and
 * another for etcdctl on the members' hosts. They last as long as the CA, unless the user sets `validityHours`.
 */
export class EtcdPki extends pulumi.ComponentResource {
  /** The client certificate with which the API servers log in to etcd (the key is secret). */
  readonly apiServerClient: Leaf;

  private readonly members: ReadonlyMap<string, MemberCertificates>;
  /** The client certificate for etcdctl. */
  private readonly client: Leaf;
  private readonly trust: Trust;

  /** @param name the prefix of the logical names of all resources. */
  constructor(name: string, args: EtcdPkiArgs, opts: pulumi.ComponentResourceOptions) {
    const { etcd, trust, hostsReady } = args;
    super("kubeadm-ha:index:EtcdPki", `${name}-pki`, {}, opts);
    this.trust = trust;
    const certificates = new Certificates({ parent: this, prefix: name, after: [hostsReady] });
    const { validityHours, earlyRenewalHours, serverNames } = etcd.certificates;
    const shortValidity =
      validityHours === undefined ? undefined : { validityHours, earlyRenewalHours };
    const leaf = (leafName: string, leafArgs: LeafArgs): Leaf =>
      // The suffix changes with the CA's version. So a rotation of the CA renames the resources, and Pulumi issues new certificates.
      certificates.leaf(leafName + trust.signer.suffix, trust.signer, {
        ...leafArgs,
        isReplaceable: true,
        shortValidity,
      });

    const serverIps = serverNames.filter(isIPv4);
    const serverDnsNames = serverNames.filter((serverName) => !isIPv4(serverName));
    this.members = new Map(
      etcd.hosts.map(({ name, address }) => {
        const member = {
          commonName: name,
          dnsNames: [name, "localhost"],
          ipAddresses: [address, "127.0.0.1"],
          // A member is a client of its peers, and of itself for etcd's gRPC gateway and health checks.
          use: "both",
        } as const;
        // The server certificate also has the user's `serverNames`, each as a DNS name or as an IP address.
        const server = {
          ...member,
          dnsNames: [...new Set([...member.dnsNames, ...serverDnsNames])],
          ipAddresses: [...new Set([...member.ipAddresses, ...serverIps])],
        };
        return [
          name,
          { server: leaf(`${name}-server`, server), peer: leaf(`${name}-peer`, member) },
        ];
      }),
    );
    this.apiServerClient = leaf("api-server-client", {
      commonName: "kube-apiserver-etcd-client",
      use: "client",
    });
    this.client = leaf("client", { commonName: "kubeadm-ha-etcd-client", use: "client" });
    this.registerOutputs();
  }

  /** Returns the certificates and keys that are installed on a member's host. */
  hostCertificates(name: string): HostCertificates<"certificates-etcd"> {
    const { server, peer } = this.certificatesOf(name);
    return {
      ETCD_CA_CERTIFICATE: this.trust.bundle,
      SERVER_CERTIFICATE: server.certificate,
      SERVER_KEY: server.key,
      PEER_CERTIFICATE: peer.certificate,
      PEER_KEY: peer.key,
      CLIENT_CERTIFICATE: this.client.certificate,
      CLIENT_KEY: this.client.key,
    };
  }

  /** Returns a member's server and peer certificates (PEM, not secret). */
  memberCertificates(name: string): pulumi.Output<[server: string, peer: string]> {
    const { server, peer } = this.certificatesOf(name);
    return pulumi.all([server.certificate, peer.certificate]);
  }

  private certificatesOf(name: string): MemberCertificates {
    const member = this.members.get(name);
    if (member === undefined) throw new Error(`no etcd member is called ${name}`);
    return member;
  }
}
