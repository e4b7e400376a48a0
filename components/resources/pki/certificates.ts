// Creates keys, CAs and certificates as resources of Pulumi's tls provider, so that they are stored in the stack's state.
import * as pulumi from "@pulumi/pulumi";
import * as tls from "@pulumi/tls";

import type { Spec } from "../../../config/schema/spec";
import { hooksOption } from "../../engine/hooks";
import { caValidityHours } from "../../state/certificateLifetime";

/** A certificate authority of the stack. Its key and its certificate are PEM; the key is secret. */
export interface Authority {
  readonly key: pulumi.Output<string>;
  readonly certificate: pulumi.Output<string>;
  /** The validity of the certificates that this CA issues, with which they outlast the CA. */
  readonly issuedHours: number;
  /** The resource of the CA's certificate, for `dependsOn`; `undefined` if the user has supplied the CA. */
  readonly resource?: pulumi.Resource;
}

/** The subject and the use of a certificate that is no CA. */
export interface LeafArgs {
  readonly commonName: string;
  readonly organization?: string;
  readonly dnsNames?: readonly string[];
  readonly ipAddresses?: readonly string[];
  /** `client` makes a client certificate, and `both` a certificate for a client and a server. */
  readonly use: "client" | "both";
  /** Whether a run replaces the certificate when another argument changes. Default: it is never replaced. */
  readonly isReplaceable?: boolean;
  /** For a replaceable certificate that is not to last as long as its CA: its validity, and how long before its end a run renews it. */
  readonly shortValidity?: Spec["kubernetes"]["certificates"] | undefined;
}

/** A key and its certificate, both PEM; the key is secret. */
export interface Leaf {
  readonly key: pulumi.Output<string>;
  readonly certificate: pulumi.Output<string>;
}

/** What all keys and certificates of {@link Certificates} have in common. */
export interface CertificatesArgs {
  readonly parent: pulumi.Resource;
  /** The prefix of their logical names. */
  readonly prefix: string;
  /** The resources that must exist before a certificate is issued. Default: none. */
  readonly after?: readonly pulumi.Resource[];
  /** Whether a later run may delete them, even if the parent has Pulumi's option `protect`. Default: false. */
  readonly isDeletable?: boolean;
}

/** Creates keys and certificates. */
export class Certificates {
  constructor(private readonly args: CertificatesArgs) {}

  /** Returns a copy whose keys and certificates a later run may delete, as a rotation of keys does. */
  deletable(): Certificates {
    return new Certificates({ ...this.args, isDeletable: true });
  }

  /**
   * Returns the options of a resource that must never be replaced. Pulumi ignores changes of its inputs. A resource hook refuses
   * `pulumi up --replace`, and gives the cluster's identity as the reason. With `deletable().permanent()`, a run may still delete it.
   */
  permanent(): pulumi.CustomResourceOptions {
    const { parent, isDeletable } = this.args;
    return {
      parent,
      ...(isDeletable === true && { protect: false }),
      ignoreChanges: ["*"],
      ...hooksOption(parent, (hooks) => hooks.keep("identity")),
    };
  }

  /** An ECDSA key on the curve P-256, which is never replaced. */
  privateKey(name: string): tls.PrivateKey {
    return new tls.PrivateKey(
      this.resourceNameOf(name),
      { algorithm: "ECDSA", ecdsaCurve: "P256" },
      this.permanent(),
    );
  }

  /** An RSA key of 2048 bits, which is never replaced. If the state already has an ECDSA key under this name, that key stays. */
  rsaKey(name: string): tls.PrivateKey {
    return new tls.PrivateKey(
      this.resourceNameOf(name),
      { algorithm: "RSA", rsaBits: 2048 },
      this.permanent(),
    );
  }

  /**
   * A CA that is never replaced.
   *
   * @param certificateName the name of the certificate's resource. With a new name, the same key gets a new certificate.
   */
  authority(
    name: string,
    commonName: string,
    certificateName = name,
    hours = caValidityHours,
  ): Authority {
    const key = this.privateKey(name);
    const certificate = new tls.SelfSignedCert(
      this.resourceNameOf(certificateName + lifetimeSuffix(hours)),
      {
        privateKeyPem: key.privateKeyPem,
        subject: { commonName },
        dnsNames: [commonName],
        isCaCertificate: true,
        setSubjectKeyId: true,
        allowedUses: ["cert_signing", "crl_signing", "digital_signature", "key_encipherment"],
        validityPeriodHours: hours,
      },
      // To extend the CA's validity, a run creates a certificate under a new `certificateName`, and deletes this one.
      this.deletable().permanent(),
    );
    return {
      key: key.privateKeyPem,
      certificate: certificate.certPem,
      issuedHours: hours,
      resource: certificate,
    };
  }

  /** A key and a certificate that the authority issues for it. */
  leaf(name: string, ca: Authority, args: LeafArgs): Leaf {
    const { commonName, organization, dnsNames, ipAddresses, isReplaceable, shortValidity } = args;
    const { parent, after = [] } = this.args;
    const options = {
      // Pulumi refuses to replace a certificate that has inherited its component's protection.
      ...(isReplaceable ? { parent, protect: false } : this.deletable().permanent()),
      dependsOn: [...after],
    };
    const key = this.deletable().privateKey(name);
    const request = new tls.CertRequest(
      this.resourceNameOf(name),
      {
        privateKeyPem: key.privateKeyPem,
        subject: { commonName, ...(organization !== undefined && { organization }) },
        ...(dnsNames !== undefined && { dnsNames: [...dnsNames] }),
        ...(ipAddresses !== undefined && { ipAddresses: [...ipAddresses] }),
      },
      options,
    );
    const certificate = new tls.LocallySignedCert(
      this.resourceNameOf(isReplaceable ? name : name + lifetimeSuffix(ca.issuedHours)),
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
        validityPeriodHours: shortValidity?.validityHours ?? ca.issuedHours,
        ...(shortValidity && { earlyRenewalHours: shortValidity.earlyRenewalHours }),
      },
      options,
    );
    return { key: key.privateKeyPem, certificate: certificate.certPem };
  }

  private resourceNameOf(name: string): string {
    return `${this.args.prefix}-${name}`;
  }
}

/** Releases before 2.0.0 issued each certificate for ten years. Pulumi ignores a changed validity, so a longer one needs another name. */
function lifetimeSuffix(hours: number): string {
  return hours > caValidityHours ? "-lasting" : "";
}

/**
 * Registers a certificate that only serves as a timer for the certificates that kubeadm issues on the control plane nodes, which Pulumi
 * cannot see. The timer has the same lifetime as those. When it is due, Pulumi replaces it, and so the returned time changes. That change
 * makes the nodes' updates run again, and they renew their certificates.
 *
 * @param name the prefix of the logical names.
 * @returns the time of the next renewal, in ISO 8601. The nodes renew each certificate that would expire before that time.
 */
export function kubeadmRenewalTime(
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
    // Each renewal replaces the certificate, so it must not inherit a component's protection.
    { parent, protect: false, dependsOn: [after] },
  );
  return certificate.validityEndTime.apply((end) =>
    new Date(Date.parse(end) - earlyRenewalHours * 3_600_000).toISOString(),
  );
}
