// Reads how each API server reaches an external etcd: the endpoints, the CA file and the client certificate. `kubeadm-ha adopt` uses the
// endpoints to find etcd's members.
import { isIPv4 } from "node:net";

import { Failure } from "../../../../config/common/failure";
import { httpsAddress } from "../../../../config/schema/values";
import { forAllHosts } from "../../../shared/hosts/pool";
import { flagOf, hostLocationOf, staticPodIn } from "../controlPlanes/staticPod";
import type { FoundHost } from "../foundCluster";

const manifest = "/etc/kubernetes/manifests/kube-apiserver.yaml";

/** A file that was read from a host, with its path on that host. */
export interface HostFile {
  readonly path: string;
  readonly text: string;
}

/** An API server as a client of etcd. */
export interface Client {
  readonly host: FoundHost;
  /** The URLs of --etcd-servers, in their order. */
  readonly endpoints: readonly string[];
  /** The files of --etcd-cafile, --etcd-certfile and --etcd-keyfile. */
  readonly authorities: HostFile;
  readonly certificate: HostFile;
  readonly key: HostFile;
}

/**
 * Reads each API server's flags for etcd from its static pod manifest. The ConfigMap kubeadm-config is not used: it may be out of date.
 *
 * @throws Failure if an API server does not use TLS with a client certificate.
 */
export function readClients(controlPlanes: readonly FoundHost[]): Promise<Client[]> {
  return forAllHosts(controlPlanes, readClient);
}

async function readClient(host: FoundHost): Promise<Client> {
  const pod = staticPodIn("kube-apiserver", (await host.readFiles([manifest])).get(manifest) ?? "");
  const written = (pod?.flags.get("etcd-servers") ?? []).flatMap((list) => list.split(","));
  const endpoints = written.map((url) => url.trim().toLowerCase().replace(/\/$/, ""));
  const isHttpsAddress = (url: string): boolean => httpsAddress.safeParse(url).success;
  if (pod === undefined || endpoints.length === 0 || !endpoints.every(isHttpsAddress)) {
    throw new Failure(
      `${host.name}: the API server's --etcd-servers are not all like https://HOST:PORT, with an IPv4 address or a name`,
      `let etcd serve TLS at such addresses, and put them into ${manifest}`,
    );
  }
  const read = async (flag: string): Promise<HostFile> => {
    const path = hostLocationOf(pod, flagOf(pod, flag) ?? "")?.path ?? "";
    const text = (await host.readFiles([path])).get(path);
    if (text !== undefined) return { path, text };
    throw new Failure(`${host.name}: the API server has no file of the host as its --${flag}`, {
      fix: `give it etcd's CA, and a client certificate with its key, in ${manifest}`,
    });
  };
  const [authorities, certificate, key] = await Promise.all([
    read("etcd-cafile"),
    read("etcd-certfile"),
    read("etcd-keyfile"),
  ]);
  return { host, endpoints, authorities, certificate, key };
}

/** The endpoints of all API servers, each once. */
export function endpointsOf(clients: readonly Client[]): string[] {
  return [...new Set(clients.flatMap(({ endpoints }) => endpoints))];
}

/** Resolves each API server's endpoints on its own host, and returns all IP addresses. A name without an address stays as it is. */
export async function addressesBehind(clients: readonly Client[]): Promise<string[]> {
  const all = await forAllHosts(clients, async ({ host, endpoints }) => {
    const hostnames = endpoints.map((url) => new URL(url).hostname);
    const names = hostnames.filter((hostname) => !isIPv4(hostname)).join(" ");
    const printed = names === "" ? "" : await host.inspect("resolve-names", { NAMES: names });
    // The script resolve-names prints a line `NAME ADDRESS` for each address. IPv4 addresses were not sent to it, and have no line.
    const lines = printed.split("\n").map((line) => line.split(" "));
    return hostnames.flatMap((hostname) => {
      const found = lines.flatMap(([name, address = ""]) => (name === hostname ? [address] : []));
      return found.length > 0 ? found : [hostname];
    });
  });
  return [...new Set(all.flat())];
}
