// Decides how long the certificates are valid that the stack issues. No host can renew them, so each lasts at least as long as its CA, and
// is issued again when that CA is extended or rotated.
import { X509Certificate } from "node:crypto";

import type { KeyVersion } from "./keyState";

/** Ten years, kubeadm's own validity for CAs. */
export const caValidityHours = 10 * 365 * 24;

/** The tls provider counts in nanoseconds, which overflow after 292 years. */
const maxValidityHours = 25 * caValidityHours;

/** Returns the whole hours from a certificate's start to its end; `undefined` if the text has no certificate. */
export function lifetimeHoursOf(pem: string): number | undefined {
  const certificate = certificateIn(pem);
  if (certificate === undefined) return undefined;
  const { validFromDate, validToDate } = certificate;
  return Math.floor((validToDate.getTime() - validFromDate.getTime()) / 3_600_000);
}

/** Parses the first certificate of a text; `undefined` if there is none. */
export function certificateIn(pem: string): X509Certificate | undefined {
  try {
    return new X509Certificate(pem);
  } catch {
    return undefined;
  }
}

/**
 * Returns the validity of the certificates that this CA issues: ten years, or the lifetime of a user's CA that has a longer one. The time
 * that the CA has left would do too, but it differs in each run, and Pulumi would replace the certificates.
 */
export function issuedHoursOf({ given }: KeyVersion): number {
  const lifetime = typeof given?.publicPart === "string" ? lifetimeHoursOf(given.publicPart) : 0;
  return lifetime !== undefined && lifetime > caValidityHours
    ? Math.min(lifetime + 1, maxValidityHours)
    : caValidityHours;
}
