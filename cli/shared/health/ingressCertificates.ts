// Finds the expiring certificates that Ingresses serve, and names the Ingresses that do not insist on theirs. Both belong to applications,
// so `kubeadm-ha status` only warns of them.
import { X509Certificate } from "node:crypto";

import { formatList } from "../../../components/plan/words";
import { duration } from "../terminal/duration";
import type { HostFacts } from "./facts";
import { ingressExpiryMarginOf } from "./limits";

/** A certificate that has expired, or is about to. */
export interface ExpiringCertificate {
  /** The Secret with the certificate, as `namespace/name`. */
  readonly secret: string;
  /** The end of the validity, in ISO 8601. */
  readonly expires: string;
}

/** Returns the certificates that should have been renewed by now, the most urgent first. Unreadable certificates are left out. */
export function expiringCertificatesIn(
  served: HostFacts["ingressCertificates"] = [],
  now: Date,
): ExpiringCertificate[] {
  const expiring = served.flatMap(({ secret, certificate }) => {
    const validity = validityOf(certificate);
    if (validity === undefined) return [];
    const { from, to } = validity;
    if (to - now.getTime() >= ingressExpiryMarginOf(to - from)) return [];
    return [{ secret, expires: new Date(to).toISOString() }];
  });
  return expiring.toSorted((a, b) => a.expires.localeCompare(b.expires, "en"));
}

/** Returns when a certificate's validity begins and ends, in milliseconds since 1970; `undefined` if the text is not a certificate. */
function validityOf(pem: string): { readonly from: number; readonly to: number } | undefined {
  try {
    const { validFrom, validTo } = new X509Certificate(pem);
    const from = Date.parse(validFrom);
    const to = Date.parse(validTo);
    return Number.isNaN(to - from) ? undefined : { from, to };
  } catch {
    return undefined;
  }
}

/** Returns the lines that `kubeadm-ha status` shows about the first ten certificates. */
export function expiringLines(expiring: readonly ExpiringCertificate[], now: number): string[] {
  const lines = expiring.slice(0, 10).map(({ secret, expires }) => {
    const left = Date.parse(expires) - now;
    const when = left > 0 ? `expires in ${duration(left)}` : `expired ${duration(-left)} ago`;
    return `the certificate in the Secret ${secret} ${when}`;
  });
  if (expiring.length > 10) lines.push(`and ${expiring.length - 10} more`);
  if (lines.length > 0)
    lines.push(
      "renew them: kubeadm-ha/docs/start/first-application.md#if-a-certificate-is-not-renewed",
    );
  return lines;
}

/** Returns the lines about the Ingresses that have `tls`, but no redirect of plain HTTP. */
export function plainIngressLines(names: readonly string[]): string[] {
  if (names.length === 0) return [];
  return [
    `also served by plain HTTP, in spite of tls: ${formatList(names, 10)}`,
    "redirect or allow that: kubeadm-ha/docs/start/first-application.md#the-redirect-to-https",
  ];
}
