import { X509Certificate } from "node:crypto";

import { readLocalFile } from "./readLocalFile";

/**
 * The certificates of a file in PEM, without anything else that is in it, such as a key.
 *
 * @returns `undefined` if the file cannot be read, or has no certificate or a damaged one.
 */
export function readCaFile(file: string): string | undefined {
  const pemBlocks = readLocalFile(file)?.match(/-----BEGIN CERTIFICATE-----[^-]*(-+END[^\n]*)?/g);
  try {
    return pemBlocks?.map((pem) => new X509Certificate(pem).toString()).join("");
  } catch {
    return undefined;
  }
}
