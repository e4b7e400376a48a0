// Builds keepalived.conf, with which several load balancers share one virtual IP by VRRP.
import type { HostAddress } from "../../../config/schema/spec";
import { loadBalancerCheckFile } from "./loadBalancerCheck";
import { header } from "../../text/header";

/** The settings of {@link keepalivedConfig}. */
export interface KeepalivedSettings {
  /** The VRRP virtual router ID, 1 to 255. */
  readonly routerId: number;
  /** Time between advertisements, in multiples of 10 ms. */
  readonly advertIntervalMs: number;
  readonly virtualIp: string;
  /** The previous virtual IP, while the cluster moves to a new endpoint. The host that has `virtualIp` also holds this address. */
  readonly formerVirtualIp?: string | undefined;
  /** The host that gets this configuration. */
  readonly own: HostAddress;
  /** The other load balancers. */
  readonly peers: readonly HostAddress[];
  /** The host's position in the stack file's list, starting at 0. */
  readonly position: number;
}

/**
 * Builds keepalived's configuration. One load balancer has the virtual IP, and keeps it when a failed load balancer comes back
 * (docs/develop/design.md#the-virtual-ip).
 *
 * The text has the placeholder `@INTERFACE@`. The script that installs it fills in the network interface that has the host's address.
 */
export function keepalivedConfig(settings: KeepalivedSettings): string {
  const { routerId, advertIntervalMs, virtualIp, own, peers, position } = settings;
  // If the virtual IP's host fails, the host with the highest priority takes over. The priorities are 250, 240, 230 and so on. With more
  // than 20 hosts the distance of 10 shrinks, so that all priorities stay above 50.
  const priority = 250 - position * Math.min(10, Math.floor(200 / (peers.length + 1)));
  const hasPeers = peers.length > 0;
  return `${header}
global_defs {
  router_id ${own.name}
  vrrp_version 3
  # VRRP 3 has no password: accept only the peers below. (Firewall rules of kubeadm-ha drop the packets of all others.)
  vrrp_check_unicast_src
  enable_script_security
  script_user nobody nogroup
  # Run at a high priority: if advertisements are late, another host takes over the virtual IP.
  vrrp_priority -20
}

vrrp_script balancer {
  script "${loadBalancerCheckFile}${hasPeers ? " balancer" : ""}"
  interval 1
  # The script times the load balancer's answer itself. A script that is only slow, on an overloaded host, must not move the virtual IP.
  timeout 30
  # The script retries, so a single failure is enough.
  fall 1
  rise 2
}
${hasPeers ? linkScript : ""}
vrrp_instance kubernetes {
  # No host is preferred: the virtual IP stays where it is when a failed host comes back.
  state BACKUP
  nopreempt
  interface @INTERFACE@
  virtual_router_id ${routerId}
  priority ${priority}
  advert_int ${advertIntervalMs / 1000}
  unicast_src_ip ${own.address}
  unicast_ttl 255
  unicast_peer {
${peerLines(own, peers)}
  }
  # Repeat the gratuitous ARP, for a neighbor that has missed the first ones.
  garp_master_refresh 5
  virtual_ipaddress {
    ${virtualIp}/32 dev @INTERFACE@
  }
${formerVirtualIpBlock(settings)}  track_script {
    balancer${hasPeers ? "\n    link" : ""}
  }
  notify_backup "${loadBalancerCheckFile} socket" root
}
`;
}

/** The check of the link runs as nobody too, but with the capability that ping needs, which not every system gives to that user. */
const linkScript = `
vrrp_script link {
  script "/usr/bin/setpriv --reuid nobody --regid nogroup --clear-groups --inh-caps +net_raw --ambient-caps +net_raw ${loadBalancerCheckFile} link"
  user root
  interval 1
  timeout 30
}
`;

/**
 * Builds the block for the former virtual IP, which the hosts keep while the cluster moves to a new one.
 *
 * keepalived holds an address in `virtual_ipaddress_excluded` without listing it in its advertisements. So removing the former address at
 * the end of the move does not change the advertisements. That matters because keepalived ignores a peer that advertises other addresses
 * than its own, so the load balancers would briefly not hear each other.
 */
function formerVirtualIpBlock({ virtualIp, formerVirtualIp }: KeepalivedSettings): string {
  if (formerVirtualIp === undefined || formerVirtualIp === virtualIp) return "";
  return `  virtual_ipaddress_excluded {
    ${formerVirtualIp}/32 dev @INTERFACE@
  }
`;
}

function peerLines(own: HostAddress, peers: readonly HostAddress[]): string {
  // Without peers keepalived would use multicast. With its own address as the peer, no packet leaves the host.
  return (peers.length === 0 ? [own] : peers)
    .map(({ name, address }) => `    # ${name}\n    ${address}`)
    .join("\n");
}
