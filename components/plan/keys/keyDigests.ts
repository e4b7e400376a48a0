import { createPublicKey, X509Certificate } from "node:crypto";

import { sha256Of } from "../../../config/common/sha256";

/** Returns the SHA-256 of a public key (SPKI) in DER. `publicPart` is the key or its certificate, in PEM. */
export function publicKeyDigest(publicPart: string): string {
  return sha256Of(createPublicKey(publicPart).export({ type: "spki", format: "der" }));
}

/** Returns the SHA-256 of a certificate in DER. */
export function certificateDigest(certificate: string): string {
  return sha256Of(new X509Certificate(certificate).raw);
}
