// Reads one member of an external etcd for `kubeadm-ha adopt`, and checks that kubeadm-ha's systemd service can replace the user's.
import type { X509Certificate } from "node:crypto";

import { etcdPorts } from "../../../../config/facts/ports";
import { certificatesIn } from "../../../../config/sources/pem";
import type { FoundHost } from "../foundCluster";
import { listIn, pathIn, serviceIn, type Service } from "./service";
import { throwIfUnmanageable, Unmanageable } from "./unmanageable";

/** A member that our service can replace. */
export interface Member {
  readonly host: FoundHost;
  /** The user's systemd service for etcd, with etcd's options, as found on the host. */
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

/** The options of etcd whose value is the path of a file with certificates. */
const certificateOptions = [
  "cert-file",
  "peer-cert-file",
  "trusted-ca-file",
  "peer-trusted-ca-file",
];

/** Reads the etcd service of a host. @throws Unmanageable with all reasons why our service cannot replace it. */
export async function readMember(host: FoundHost): Promise<Member> {
  const { name, address } = host;
  const service = serviceIn(await host.inspect("read-etcd-service", {}));
  if (service === undefined) {
    throw new Unmanageable([
      `${name} has no etcd that is a systemd service outside of a container`,
    ]);
  }
  const files = await host.readFiles(certificateOptions.map((option) => pathIn(service, option)));
  const certificatesOf = (option: string): readonly X509Certificate[] => {
    const parsed = certificatesIn(files.get(pathIn(service, option)) ?? "");
    return "value" in parsed ? parsed.value : [];
  };
  // The first certificate in a file is the member's own, and any others are its chain.
  const [server] = certificatesOf("cert-file");
  const [peer] = certificatesOf("peer-cert-file");
  const trusted = [certificatesOf("trusted-ca-file"), certificatesOf("peer-trusted-ca-file")];

  const reasons = [...service.hindrances];
  for (const [option, value] of service.options) {
    if (unsupportedOptions.test(option) && value !== "false")
      reasons.push(`has the setting ${option}`);
  }
  for (const option of certificateOptions) {
    if (certificatesOf(option).length === 0) reasons.push(`has no certificate as its ${option}`);
  }
  const clientUrl = `https://${address}:${etcdPorts.clients}`;
  const wildcardUrl = `https://0.0.0.0:${etcdPorts.clients}`;
  const listenUrls = listIn(service, "listen-client-urls");
  if (!listenUrls.includes(clientUrl) && !listenUrls.includes(wildcardUrl))
    reasons.push(`does not serve clients at ${clientUrl}`);
  if (server !== undefined && server.checkIP(address) === undefined)
    reasons.push(`has a server certificate without its address, ${address}`);
  throwIfUnmanageable(reasons.map((reason) => `${name} ${reason}`));
  // The casts are safe, because a missing certificate is one of the reasons above.
  return {
    host,
    service,
    trusted,
    server: server as X509Certificate,
    peer: peer as X509Certificate,
  };
}
