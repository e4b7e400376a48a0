import { oidcProvider, type OidcProvider } from "../../../support/oidcProvider";
import type { Suite } from "../suite/suite";

/** Serves a new OpenID Connect provider from a host, until that is stopped. */
export async function startIssuer(suite: Suite, host: string): Promise<OidcProvider> {
  const provider = oidcProvider(suite.addressOf(host));
  await suite.outputOf(
    host,
    `set -e; mkdir -p /run/issuer; cd /run/issuer
    ${provider.install}
    systemd-run --quiet --unit issuer --working-directory /run/issuer/site ${provider.serve}`,
  );
  return provider;
}
