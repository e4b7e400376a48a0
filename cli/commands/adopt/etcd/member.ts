// Reads one member of an external etcd for `kubeadm-ha adopt`, and checks that kubeadm-ha's systemd service can replace the user's.
import type { X509Certificate } from "node:crypto";

import { etcdPorts } from "../../../../config/facts/ports";
import { certificatesIn } from "../../../../config/sources/pem";
import type { FoundHost } from "../foundCluster";
import { listIn, pathIn, serviceIn, type Service } from "./service";
import { refuseFor, Unmanageable } from "./unmanageable";

/** A member that our service can replace. */
export interface Member {
  readonly host: FoundHost;
  readonly service: Service;
  /** The certificates that the member shows to clients (`server`) and to other members (`peer`). */
  readonly server: X509Certificate;
  readonly peer: X509Certificate;
  /** Two lists of CAs: those that the member trusts for clients, and those that it trusts for peers. */
  readonly trusted: readonly (readonly X509Certificate[])[];
}

/** With any of these options, old and new members could not run side by side, or our service would not find all data. */
const unsupportedOptions =
  /^(wal-dir|force-new-cluster|(peer-)?auto-tls|(peer-)?client-cert-file|.*cert-allowed-.*|.*peer-skip-client-san-verification)$/;

/** Reads the etcd service of a host. @throws Unmanageable with all reasons why our service cannot replace it. */
export async function readMember(host: FoundHost): Promise<Member> {
  const { name, address } = host;
  const service = serviceIn(await host.inspect("read-etcd-service", {}));
  if (service === undefined) {
    throw new Unmanageable([
      `${name} has no etcd that is a systemd service outside of a container`,
    ]);
  }
  const options = ["cert-file", "peer-cert-file", "trusted-ca-file", "peer-trusted-ca-file"];
  const files = await host.readFiles(options.map((option) => pathIn(service, option)));
  const certificates = options.map((option) => {
    const parsed = certificatesIn(files.get(pathIn(service, option)) ?? "");
    return "value" in parsed ? parsed.value : [];
  });
  // `certificates` has one list for each of the `options`, in their order. The first certificate in a server's file is its own.
  const [[server] = [], [peer] = [], ...trusted] = certificates;
  const urls = [address, "0.0.0.0"].map(
    (listenAddress) => `https://${listenAddress}:${etcdPorts.clients}`,
  );
  const isUnsupported = ([option, value]: readonly [string, string]): boolean =>
    unsupportedOptions.test(option) && value !== "false";
  // A condition that does not hold leaves `false` in this list. `refuseFor` throws `Unmanageable` if any reason is left.
  const reasons = [
    ...service.hindrances,
    ...[...service.options].filter(isUnsupported).map(([option]) => `has the setting ${option}`),
    ...options
      .filter((_, i) => certificates[i]?.length === 0)
      .map((option) => `has no certificate as its ${option}`),
    !listIn(service, "listen-client-urls").some((url) => urls.includes(url)) &&
      `does not serve clients at ${urls[0]}`,
    server !== undefined &&
      server.checkIP(address) === undefined &&
      `has a server certificate without its address, ${address}`,
  ].map((reason) => reason !== false && `${name} ${reason}`);
  refuseFor(reasons);
  // The cast is safe, because a missing certificate is one of the reasons above.
  return { host, service, trusted, ...({ server, peer } as Pick<Member, "server" | "peer">) };
}
