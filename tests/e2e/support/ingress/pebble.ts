import { ensureSystemPackages } from "../../../../lab/build/systemPackages";
import { containerName } from "../../../../lab/hosts/containers";
import { podman } from "../../../../lab/hosts/podman";
import { lines } from "../../../../lab/output";
import { eventually } from "../eventually";
import type { Suite } from "../suite/suite";

/** A running Pebble, the ACME server that Let's Encrypt has made for tests. */
export interface Pebble {
  readonly url: string;
  /** The certificate of that URL, in PEM. */
  readonly serverCertificate: string;
  /** The root of the certificates that it issues, in PEM. */
  readonly root: string;
}

/**
 * Starts Debian's Pebble on a host. It checks each challenge at port 80 of the name's address.
 *
 * @param hostsLine the address and the names, as in /etc/hosts.
 * @param seconds for how long its certificates are valid.
 */
export async function startPebble(
  suite: Suite,
  on: string,
  hostsLine: string,
  seconds: number,
): Promise<Pebble> {
  await ensureSystemPackages(lines(), ["pebble"]);
  const address = suite.addressOf(on);
  await suite.outputOf(on, "systemctl stop kha-pebble; mkdir -p /opt/pebble");
  await podman(["cp", "/usr/bin/pebble", `${containerName(suite.lab.stack, on)}:/opt/pebble/`]);
  const pebble = {
    listenAddress: `${address}:14000`,
    managementListenAddress: `${address}:15000`,
    certificate: "tls.crt",
    privateKey: "tls.key",
    httpPort: 80,
    tlsPort: 443,
    certificateValidityPeriod: seconds,
  };
  const serverCertificate = await suite.outputOf(
    on,
    `cd /opt/pebble && cat >config.json && echo '${hostsLine}' >hosts &&
     openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=pebble -addext subjectAltName=IP:${address} -keyout tls.key -out tls.crt 2>/dev/null &&
     systemd-run --quiet --collect --unit kha-pebble --same-dir -p BindReadOnlyPaths=/opt/pebble/hosts:/etc/hosts \\
       -E PEBBLE_VA_NOSLEEP=1 -E PEBBLE_AUTHZREUSE=0 /opt/pebble/pebble -config config.json && cat tls.crt`,
    JSON.stringify({ pebble }),
  );
  const root = await eventually(30, () =>
    suite.outputOf(on, `curl -fs --cacert /opt/pebble/tls.crt https://${address}:15000/roots/0`),
  );
  return { url: `https://${address}:14000/dir`, serverCertificate, root };
}
