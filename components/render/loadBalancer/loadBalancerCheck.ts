// Builds the health check of a load balancer, which is scripts/load-balancer/check-load-balancer.sh with this host's settings.
import { nginxHealthPort, takeoverOfferPort } from "../../../config/facts/ports";
import { checkProgram } from "../../programs/bundle";

/** The path of the health check on a load balancer host. Only root may write the file, because keepalived executes it. */
export const loadBalancerCheckFile = "/usr/local/lib/kubeadm-ha/check-load-balancer";

/** The settings that the check depends on. */
export type CheckedLoadBalancer =
  | { readonly kind: "haproxy"; readonly metrics: { readonly port: number } }
  | { readonly kind: "nginx" };

/** The addresses by which a load balancer finds out whether it should have the virtual IP. */
export interface BalancerNetwork {
  readonly virtualIp: string;
  /** The port on which the load balancers serve the API. */
  readonly port: number;
  /** This host's address. */
  readonly own: string;
  /** The other load balancers. */
  readonly peers: readonly string[];
  readonly apiServers: readonly string[];
}

/**
 * Builds a program that succeeds if HAProxy or nginx answers on its host.
 *
 * @param network only given if another load balancer can take the virtual IP. The program then also checks the host's network.
 */
export function loadBalancerCheck(
  loadBalancer: CheckedLoadBalancer,
  network?: BalancerNetwork,
): string {
  const isHaproxy = loadBalancer.kind === "haproxy";
  return checkProgram({
    KIND: loadBalancer.kind,
    HEALTH_PORT: String(isHaproxy ? loadBalancer.metrics.port : nginxHealthPort),
    // nginx sends `ok` as soon as the connection is open.
    HEALTH_REQUEST: isHaproxy ? String.raw`GET /healthz HTTP/1.0\r\n\r\n` : "",
    ...(network && networkSettings(network)),
  });
}

function networkSettings(network: BalancerNetwork): Record<string, string> {
  const { virtualIp, port, own, peers, apiServers } = network;
  const words = (addresses: readonly string[]): string =>
    [...new Set(addresses)].toSorted().join(" ");
  return {
    VIRTUAL_IP: virtualIp,
    PORT: String(port),
    ADDRESS: own,
    PEERS: words(peers),
    API_SERVERS: words(apiServers),
    PINGED: words([...peers, ...apiServers].filter((address) => address !== own)),
    OFFER_PORT: String(takeoverOfferPort),
  };
}
