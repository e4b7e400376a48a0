// Registers the cluster's signing keys: its three CAs, and the key that signs the tokens of service accounts (`sa`). During a rotation,
// each of them has an old and a new version. The `KeyState` says which versions exist, and which of them signs.
import * as pulumi from "@pulumi/pulumi";

import type { OwnKeyName } from "../../../config/sources/ownKeys";
import { caValidityHours, issuedHoursOf } from "../../state/certificateLifetime";
import {
  certificateSuffix,
  generatedNames,
  keysInUse,
  keySuffix,
  type KeyState,
  type KeyVersion,
} from "../../state/keyState";
import type { Authority, Certificates } from "./certificates";

/** A CA, or the key of the service accounts, whose `certificate` is its public key. */
export interface Signer extends Authority {
  /** Each certificate that this signer issues has this suffix in its resource name. So a new suffix makes Pulumi issue new certificates. */
  readonly suffix: string;
}

/** The versions of one signing key that are in use. Outside a rotation, there is only one. */
export interface Trust {
  /** The version that signs the hosts' certificates. In a rotation, it stays the old version until the hosts trust both. */
  readonly signer: Signer;
  /** The version that signs what people get, such as the kubeconfig. It is the new version from the beginning of a rotation. */
  readonly newest: Signer;
  /** The certificates or public keys of all trusted versions, in one text. */
  readonly bundle: pulumi.Output<string>;
}

const commonNames = { ca: "kubernetes", "front-proxy-ca": "front-proxy-ca", "etcd/ca": "etcd-ca" };

/** Registers the resources that generate the versions of one signing key. A version that the user supplies needs no resources. */
export function trustOf(certificates: Certificates, state: KeyState, name: OwnKeyName): Trust {
  const { signer, newest, trusted } = keysInUse(state, name);
  // Keys are normally protected from deletion. During a rotation they are not, because the run that ends it deletes one of the two.
  const isRotating = trusted.length > 1;
  const creator = isRotating ? certificates.deletable() : certificates;
  // `trusted` has the signing version first, and during a rotation the other version second.
  const [signing, other] = trusted.map((version) => signerOf(creator, name, version)) as [
    Signer,
    Signer?,
  ];
  if (other === undefined) return { signer: signing, newest: signing, bundle: signing.certificate };
  const signsWithNewest = newest === signer;
  return {
    signer: signing,
    newest: signsWithNewest ? signing : other,
    bundle: pulumi.concat(signing.certificate, other.certificate),
  };
}

/** Describes CAs whose keys the stack does not have, such as those of an existing etcd. */
export function trustWithoutKey(authorities: pulumi.Output<string>): Trust {
  const signer = {
    key: pulumi.output(""),
    certificate: authorities,
    issuedHours: caValidityHours,
    suffix: "",
  };
  return { signer, newest: signer, bundle: authorities };
}

/** Returns one version of a key. It is generated, unless the user has `given` it in the secret `pki`. */
function signerOf(certificates: Certificates, name: OwnKeyName, version: KeyVersion): Signer {
  const { given } = version;
  const suffix = certificateSuffix(version);
  const issuedHours = issuedHoursOf(version);
  if (given)
    return {
      key: given.privateKey,
      certificate: pulumi.output(given.publicPart),
      issuedHours,
      suffix,
    };
  const keyName = generatedNames[name] + keySuffix(version);
  if (name === "sa") {
    // The key is RSA, as kubeadm's default is, because some clouds' identity services only accept tokens that are signed with RS256.
    const resource = certificates.rsaKey(keyName);
    return {
      key: resource.privateKeyPem,
      certificate: resource.publicKeyPem,
      issuedHours,
      resource,
      suffix,
    };
  }
  // Each version gets its own common name, such as `kubernetes-3`, because two CAs in one file are told apart by their names.
  const commonName = commonNames[name] + keySuffix(version);
  // When the CA's validity is extended, `certificateName` changes and `keyName` does not, so the same key gets a new certificate.
  const certificateName = generatedNames[name] + suffix;
  return { ...certificates.authority(keyName, commonName, certificateName), suffix };
}
