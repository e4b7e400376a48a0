import { X509Certificate } from "node:crypto";

import { readLocalFile } from "./readLocalFile";

/**
 * Reads a registry's `caFile`, and returns only its certificates, in PEM. Anything else in the file, such as a key, is dropped.
 *
 * @returns `undefined` if the file cannot be read, or has no certificate or a damaged one.
 */
export function readCaFile(file: string): string | undefined {
  // The END line is optional, so that a truncated certificate is found, and fails below.
  const pemBlocks = readLocalFile(file)?.match(/-----BEGIN CERTIFICATE-----[^-]*(-+END[^\n]*)?/g);
  try {
    return pemBlocks?.map((pem) => new X509Certificate(pem).toString()).join("");
  } catch {
    return undefined;
  }
}
