import { generateKeyPairSync } from "node:crypto";

/** A whole private key without a passphrase, which no host knows. */
export const sshKey: string = generateKeyPairSync("ec", {
  namedCurve: "P-256",
  publicKeyEncoding: { type: "spki", format: "pem" },
  privateKeyEncoding: { type: "pkcs8", format: "pem" },
}).privateKey;
