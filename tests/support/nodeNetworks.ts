// Bash that gives a sandbox's network namespace what pod networks give a node. Bridges stand in for the kinds of interfaces that a
// kernel may lack, and a tmpfs for the mounted cgroups.
import { Sandbox } from "./sandbox";

/** Runs bash text before and after each program of a sandbox, in the same namespaces: every program gets new ones. */
export function around(host: Sandbox, before: string, after = ""): void {
  const script = `(set -e\n${before}\n) </dev/null >&2\n(($? == 0)) || exit 213\n"$@"; code=$?\n${after}\nexit $code\n`;
  host.write("/.around", script);
  host.run = (command, input) =>
    Sandbox.prototype.run.call(host, ["bash", "/.around", ...command], input);
}

/** Prints all of a network namespace that a teardown may change, without counters and times. */
export const listNetwork = `{
  ip -brief link | cut -d ' ' -f 1; ip -4 -brief address
  ip -4 route show table all; ip -4 -details rule; ip -6 -details rule
  tc qdisc show | cut -d ' ' -f 2,5; tc filter show dev eth0 ingress; tc filter show dev eth0 egress
  nft --stateless list ruleset; iptables-legacy -S; iptables-legacy -t nat -S; ipset list -n
} 2>&1 | grep -v '^# Warn'`;

/** What belongs to the host's owner, some of it with similar names. */
export const ownNetwork = `
ip link add eth0 type veth peer name switch
for link in lxcbr0 calibration tunl0; do ip link add $link type bridge; done
for link in eth0 switch; do ip link set $link up; done
ip address add 192.0.2.11/24 dev eth0
ip address add 192.0.2.200/32 dev tunl0
ip route add default via 192.0.2.1
ip route add 198.51.100.0/24 via 192.0.2.2
ip route add 203.0.113.0/24 via 192.0.2.2 table 200
ip rule add priority 10 fwmark 7 table 200
ipset create banned hash:ip
for iptables in iptables-nft iptables-legacy; do
  $iptables -N MINE
  $iptables -A MINE -m set --match-set banned src -j DROP
  $iptables -A INPUT -m comment --comment 'before -j KUBE-SERVICES' -j MINE
  $iptables -P OUTPUT DROP
done
nft 'add table inet mine; add chain inet mine input { type filter hook input priority 0; }'`;

/** kube-proxy's rules, and those of a port of a pod. */
export const kubeProxy = (iptables: string): string => `
for chain in KUBE-SERVICES KUBE-SVC-A CNI-HOSTPORT-DNAT; do ${iptables} -t nat -N $chain; done
${iptables} -t nat -A KUBE-SERVICES -j KUBE-SVC-A
${iptables} -t nat -A PREROUTING -m comment --comment 'kubernetes service portals' -j KUBE-SERVICES
${iptables} -t nat -A OUTPUT -j CNI-HOSTPORT-DNAT
${iptables} -N KUBE-FIREWALL
for chain in INPUT OUTPUT FORWARD; do ${iptables} -I $chain -j KUBE-FIREWALL; done`;

/** With the back end host-gw, too. */
export const flannel = `
ip link add cni0 type bridge
ip link add flannel.1 type vxlan id 1 dstport 8472
ip route add 10.244.1.0/24 via 192.0.2.12
mkdir -p /run/flannel; echo FLANNEL_NETWORK=10.244.0.0/16 >/run/flannel/subnet.env
iptables-nft -N FLANNEL-FWD; iptables-nft -A FORWARD -j FLANNEL-FWD
nft add table ip flannel-ipv4`;

/** With its proxy, WireGuard and native routing. */
export const cilium = `
ip link add cilium_host type veth peer name cilium_net
ip link add cilium_vxlan type vxlan external dstport 8472
for link in cilium_wg0 lxc_health lxc0123456789ab; do ip link add $link type bridge; done
ip route add 10.244.1.0/24 via 192.0.2.12 protocol kernel
ip route add local default dev lo table 2004 protocol kernel
for family in -4 -6; do
  ip $family rule add priority 100 table local protocol kernel
  ip $family rule delete priority 0 2>/dev/null || true
done
ip rule add priority 9 fwmark 0x200/0xf00 table 2004 protocol kernel
ip rule add priority 10 fwmark 0xa00/0xf00 table 2005 protocol kernel
tc qdisc replace dev eth0 clsact
for side in ingress egress; do tc filter add dev eth0 $side pref 1 handle 1 bpf bytecode '1,6 0 0 1'; done
ipset create cilium_node_set_v4 hash:ip
for chain in CILIUM_PRE_raw OLD_CILIUM_PRE_raw; do
  iptables-nft -t raw -N $chain
  iptables-nft -t raw -A $chain -m set --match-set cilium_node_set_v4 dst -j ACCEPT
  iptables-nft -t raw -I PREROUTING -m comment --comment "cilium-feeder: $chain" -j $chain
done
ip6tables-nft -N CILIUM_INPUT; ip6tables-nft -I INPUT -j CILIUM_INPUT
mkdir -p /run/cilium/cgroupv2 /sys/fs/bpf/{cilium/socketlb/links/cgroup,tc/globals} /opt/cni/bin /etc/sysctl.d
mount -t tmpfs cgroups /run/cilium/cgroupv2; mkdir /run/cilium/cgroupv2/system.slice
touch /sys/fs/bpf/{cilium/socketlb/links/cgroup/cil_sock4_connect,tc/globals/cilium_lxc}
touch /opt/cni/bin/cilium-cni /etc/sysctl.d/99-zzz-override_cilium.conf`;

/** The body of a stub of tc. Only the machine's root may load a program with a name, so the filters of `cilium` get theirs here. */
export const tcWithNames = `/usr/sbin/tc "$@" | sed "s/not_in_hw bytecode '1,6 0 0 1'/cil_from_netdev-eth0 direct-action not_in_hw id 7/"
exit "\${PIPESTATUS[0]}"`;

/** With VXLAN, IP in IP and WireGuard. */
export const calico = `
ip link add vxlan.calico type vxlan id 4096 dstport 4789
for link in cali0123456789a wireguard.cali; do ip link add $link type bridge; done
ip route add blackhole 10.244.7.0/26 protocol 80
ip route add 10.244.8.0/26 via 192.0.2.12 dev eth0 protocol 80 onlink
ip route add blackhole 10.244.9.0/26 protocol bird
ip route add 10.244.10.0/26 via 192.0.2.13 protocol bird
ip address add 10.244.9.1/32 dev tunl0
ip route add throw 10.244.7.0/26 table 1
ip rule add priority 99 not fwmark 0x100000/0x100000 table 1
for set in cali40all-ipam-pools cali40s:{1..300}; do echo "create $set hash:net"; done | ipset restore
iptables-legacy -N cali-FORWARD
iptables-legacy -A cali-FORWARD -m set --match-set cali40all-ipam-pools src -j ACCEPT
iptables-legacy -I FORWARD -m comment --comment cali:wUHhoiAYhphO9Mso -j cali-FORWARD
iptables-legacy -A FORWARD -m comment --comment cali:S93hcgKJrXEqnTfs -m comment --comment 'Policy accepted packet.' -m mark --mark 0x10000/0x10000 -j ACCEPT
nft add table ip calico
mkdir -p /run/calico/cgroup /var/{lib,log}/calico /sys/fs/bpf/calico/xdp /opt/cni/bin
mount -t tmpfs cgroups /run/calico/cgroup
touch /var/lib/calico/nodename /opt/cni/bin/calico{,-ipam}`;
