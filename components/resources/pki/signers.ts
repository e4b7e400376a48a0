// Registers the CAs and the keys of the service accounts that a KeyState asks for.
import * as pulumi from "@pulumi/pulumi";

import type { OwnKeyName } from "../../../config/sources/ownKeys";
import {
  certificateSuffix,
  generatedNames,
  keysInUse,
  keySuffix,
  type KeyState,
  type KeyVersion,
} from "../../state/keyState";
import type { Authority, Certificates } from "./certificates";

/** A CA. For the service accounts it is their key, and `certificate` has its public half. */
export interface Signer extends Authority {
  /** What the names of the certificates that it issues end with, so that another signer issues new ones. */
  readonly suffix: string;
}

/** The keys for one purpose: see `KeysInUse`. */
export interface Trust {
  readonly signer: Signer;
  readonly newest: Signer;
  /** The certificates or public keys of all that are trusted, in one text. */
  readonly bundle: pulumi.Output<string>;
}

const commonNames = { ca: "kubernetes", "front-proxy-ca": "front-proxy-ca", "etcd/ca": "etcd-ca" };

/** Registers what is generated of the keys for one purpose. */
export function trustOf(certificates: Certificates, state: KeyState, name: OwnKeyName): Trust {
  const { signer, newest, trusted } = keysInUse(state, name);
  // The run that ends a replacement deletes one of the two keys.
  const creator = trusted.length > 1 ? certificates.deletable() : certificates;
  const [first, second] = trusted.map((version) => signerOf(creator, name, version)) as [
    Signer,
    Signer?,
  ];
  return {
    signer: first,
    newest: newest === signer ? first : (second ?? first),
    bundle: second ? pulumi.concat(first.certificate, second.certificate) : first.certificate,
  };
}

/** The trust in CAs whose keys the stack does not have. */
export function foreignTrust(authorities: pulumi.Output<string>): Trust {
  const signer = { key: pulumi.output(""), certificate: authorities, suffix: "" };
  return { signer, newest: signer, bundle: authorities };
}

function signerOf(certificates: Certificates, name: OwnKeyName, version: KeyVersion): Signer {
  const { given } = version;
  const suffix = certificateSuffix(version);
  if (given) return { key: given.privateKey, certificate: pulumi.output(given.publicPart), suffix };
  const keyName = generatedNames[name] + keySuffix(version);
  if (name === "sa") {
    // As kubeadm's default: some identity services of clouds only accept tokens that are signed with RS256.
    const resource = certificates.rsaKey(keyName);
    return { key: resource.privateKeyPem, certificate: resource.publicKeyPem, resource, suffix };
  }
  // Two CAs in one file are told apart by their names.
  const commonName = commonNames[name] + keySuffix(version);
  return { ...certificates.authority(keyName, commonName, generatedNames[name] + suffix), suffix };
}
