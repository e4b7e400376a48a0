import * as pulumi from "@pulumi/pulumi";
import * as tls from "@pulumi/tls";

import type { Spec } from "../../../config/schema/spec";
import { Certificates } from "./certificates";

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
