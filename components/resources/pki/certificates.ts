import * as pulumi from "@pulumi/pulumi";
import * as tls from "@pulumi/tls";

import type { Spec } from "../../../config/schema/spec";
import { hooked } from "../../engine/hooks";

/** A certificate authority of the stack. Its key and its certificate are PEM; the key is secret. */
export interface Authority {
  readonly key: pulumi.Output<string>;
  readonly certificate: pulumi.Output<string>;
  /** The last of the resources that generate it; none if it was given. */
  readonly resource?: pulumi.Resource;
}

/** What a certificate says of its owner, and for how long. */
export interface LeafArgs {
  readonly commonName: string;
  readonly organization?: string;
  readonly dnsNames?: readonly string[];
  readonly ipAddresses?: readonly string[];
  /** For connections that its owner makes (`client`), or for those as well as for those that it accepts (`both`). */
  readonly use: "client" | "both";
  readonly validityHours: number;
  /**
   * How long before its end the next run replaces the certificate. Without it, nothing ever does: neither time nor a
   * change of any other argument.
   */
  readonly earlyRenewalHours?: number;
}

/** A key and its certificate, both PEM; the key is secret. */
export interface Leaf {
  readonly key: pulumi.Output<string>;
  readonly certificate: pulumi.Output<string>;
}

/** Ten years, kubeadm's own validity for CAs. */
export const caValidityHours = 10 * 365 * 24;

/** What all keys and certificates of {@link Certificates} have in common. */
export interface CertificatesArgs {
  readonly parent: pulumi.Resource;
  /** What their logical names begin with. */
  readonly prefix: string;
  /** What must be there before a certificate is issued. Default: nothing. */
  readonly after?: readonly pulumi.Resource[];
  /** Whether a later run may delete them. They then do not inherit a component's protection. Default: false. */
  readonly isDeletable?: boolean;
}

/** Creates keys and certificates. */
export class Certificates {
  constructor(private readonly args: CertificatesArgs) {}

  /** A creator of keys and certificates that a change of keys deletes. */
  deletable(): Certificates {
    return new Certificates({ ...this.args, isDeletable: true });
  }

  /** Options of what must never be replaced. */
  permanent(): pulumi.CustomResourceOptions {
    const { parent, isDeletable } = this.args;
    return {
      parent,
      ...(isDeletable === true && { protect: false }),
      ignoreChanges: ["*"],
      ...hooked(parent, (hooks) => hooks.keep("identity")),
    };
  }

  /** An ECDSA key on the curve P-256, which is never replaced. */
  privateKey(name: string): tls.PrivateKey {
    return new tls.PrivateKey(
      this.named(name),
      { algorithm: "ECDSA", ecdsaCurve: "P256" },
      this.permanent(),
    );
  }

  /** An RSA key of 2048 bits, which is never replaced: a stack that has an ECDSA key under this name keeps it. */
  rsaKey(name: string): tls.PrivateKey {
    return new tls.PrivateKey(
      this.named(name),
      { algorithm: "RSA", rsaBits: 2048 },
      this.permanent(),
    );
  }

  /**
   * A CA that is valid for ten years and never replaced.
   *
   * @param certificateName with another one, the same key gets a new certificate.
   */
  authority(name: string, commonName: string, certificateName = name): Authority {
    const key = this.privateKey(name);
    const certificate = new tls.SelfSignedCert(
      this.named(certificateName),
      {
        privateKeyPem: key.privateKeyPem,
        subject: { commonName },
        dnsNames: [commonName],
        isCaCertificate: true,
        setSubjectKeyId: true,
        allowedUses: ["cert_signing", "crl_signing", "digital_signature", "key_encipherment"],
        validityPeriodHours: caValidityHours,
      },
      this.deletable().permanent(),
    );
    return { key: key.privateKeyPem, certificate: certificate.certPem, resource: certificate };
  }

  /** A key and a certificate that the authority issues for it. */
  leaf(name: string, ca: Authority, args: LeafArgs): Leaf {
    const { commonName, organization, dnsNames, ipAddresses, validityHours, earlyRenewalHours } =
      args;
    const isRenewable = earlyRenewalHours !== undefined;
    const { parent, after = [] } = this.args;
    const options = {
      // Renewals replace it, which Pulumi refuses for a protected resource. A component's children inherit its protection.
      ...(isRenewable ? { parent, protect: false } : this.deletable().permanent()),
      dependsOn: [...after],
    };
    const key = this.deletable().privateKey(name);
    const request = new tls.CertRequest(
      this.named(name),
      {
        privateKeyPem: key.privateKeyPem,
        subject: { commonName, ...(organization !== undefined && { organization }) },
        ...(dnsNames !== undefined && { dnsNames: [...dnsNames] }),
        ...(ipAddresses !== undefined && { ipAddresses: [...ipAddresses] }),
      },
      options,
    );
    const certificate = new tls.LocallySignedCert(
      this.named(name),
      {
        certRequestPem: request.certRequestPem,
        caPrivateKeyPem: ca.key,
        caCertPem: ca.certificate,
        allowedUses: [
          "digital_signature",
          "key_encipherment",
          ...(args.use === "both" ? ["server_auth"] : []),
          "client_auth",
        ],
        validityPeriodHours: validityHours,
        ...(isRenewable && { earlyRenewalHours }),
      },
      options,
    );
    return { key: key.privateKeyPem, certificate: certificate.certPem };
  }

  private named(name: string): string {
    return `${this.args.prefix}-${name}`;
  }
}

/**
 * Registers a certificate that nobody uses. It is valid as long as those that kubeadm issues on the control planes. When it is due,
 * `pulumi preview` shows its replacement, and the control planes renew theirs.
 *
 * @param name what the logical names begin with.
 * @returns when the next renewal is due, in ISO 8601: certificates that expire before are renewed now.
 */
export function kubeadmRenewal(
  name: string,
  { validityHours, earlyRenewalHours }: Spec["kubernetes"]["certificates"],
  { parent, after }: { readonly parent: pulumi.Resource; readonly after: pulumi.Resource },
): pulumi.Output<string> {
  const key = new Certificates({ parent, prefix: name }).privateKey("kubeadm-certificates");
  const certificate = new tls.SelfSignedCert(
    `${name}-kubeadm-certificates`,
    {
      privateKeyPem: key.privateKeyPem,
      subject: { commonName: "renewal of kubeadm's certificates" },
      allowedUses: ["digital_signature"],
      validityPeriodHours: validityHours,
      earlyRenewalHours,
    },
    // Replaced by each renewal: it must not inherit a component's protection.
    { parent, protect: false, dependsOn: [after] },
  );
  return certificate.validityEndTime.apply((end) =>
    new Date(Date.parse(end) - earlyRenewalHours * 3_600_000).toISOString(),
  );
}
