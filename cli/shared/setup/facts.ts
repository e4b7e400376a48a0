// Asks a host about its system and its networks at the first login. Commands such as `kubeadm-ha init` propose settings from these facts.
import { Netmask } from "netmask";

import { shellQuote } from "../../../components/text/assignments";
import { ipv6Address } from "../../../config/schema/ipv6";
import { ipv4, machineAddress } from "../../../config/schema/values";

/** An IPv4 address of a host. */
export interface InterfaceAddress {
  readonly address: string;
  readonly network: Netmask;
  readonly device: string | undefined;
  /** Whether the interface is a tunnel, as a VPN's is. */
  readonly isTunnel: boolean;
  /** The MAC addresses of the routers that the host knows in this network, by their IP addresses. */
  readonly routers: ReadonlyMap<string, string>;
}

/** What a host says about itself. */
export interface SurveyFacts {
  readonly hostname: string;
  /** What `uname -r` prints. */
  readonly kernel: string;
  /** The memory in MiB; 0 if the host does not say. */
  readonly memoryMib: number;
  /** The number of processor cores. */
  readonly cpus: number;
  /** Whether the kernel has BTF (BPF Type Format), which describes its types to BPF programs. */
  readonly hasBtf: boolean;
  /** "ID VERSION_ID" of /etc/os-release. */
  readonly system: string;
  /** The installed package of containerd: the distribution's `containerd`, or Docker's `containerd.io`. */
  readonly containerd: { readonly package: string; readonly version: string } | undefined;
  readonly addresses: readonly InterfaceAddress[];
  /** The routes of all tables, each with the source address of its packets. The most specific ones come first. */
  readonly routes: readonly { readonly network: Netmask; readonly source: string | undefined }[];
  /** The IPv6 addresses that a node could use, each with its interface. Addresses that do not expire come first. */
  readonly ipv6Addresses: readonly {
    readonly address: string;
    readonly device: string | undefined;
  }[];
  /** The host's own address at which the SSH connection arrived. */
  readonly arrivedAt: string | undefined;
  /** The host's address on the interface of its default route. */
  readonly defaultAddress: string | undefined;
  /** What the host must reach, and the pod and service networks must not overlap: its routes and rules, its name servers and the SSH client. */
  readonly networks: readonly Netmask[];
  /** Whether a machine in the host's network already answers at the virtual IP. */
  readonly seesVirtualIp: boolean;
}

/**
 * Builds the script that prints the facts, one per line, such as `kubeadm-ha: cpus 4`. The prefix tells these lines from whatever the login
 * shell prints. The script needs no sudo.
 *
 * To find out whether the virtual IP is taken, the script sends a datagram there, and looks for an answer in the kernel's ARP table. While
 * the entry is in the state DELAY or PROBE, the kernel is still checking it.
 */
export function factsScript(virtualIp: string | undefined): string {
  return `PATH=$PATH:/usr/sbin:/sbin
virtual_ip=${shellQuote(virtualIp ?? "")}
{
  echo "hostname $(uname -n)"
  echo "kernel $(uname -r)"
  awk '$1 == "MemTotal:" { print "memory", $2 }' /proc/meminfo
  echo "cpus $(nproc)"
  [[ ! -e /sys/kernel/btf/vmlinux ]] || echo btf
  (. /etc/os-release && echo "system $ID $VERSION_ID") 2>/dev/null
  dpkg-query --show --showformat 'containerd \${db:Status-Status} \${Package} \${source:Upstream-Version}\\n' containerd containerd.io 2>/dev/null
  echo "connection $SSH_CONNECTION"
  ip -4 -oneline address show scope global | awk '{ print "address", $4, $2 }'
  ip -6 -oneline address show scope global | sed 's/^/ipv6 /'
  ip -oneline -details link show | awk '/ link\\/(none|ppp|ipip|gre) | tun type / { sub(/[@:].*/, "", $2); print "tunnel", $2 }'
  ip -4 -oneline route show table all | sed 's/^/route /'
  ip -4 rule show | sed 's/^/rule /'
  for router in $(ip -4 route show default | awk '$2 == "via" { print $3 }'); do
    ip -4 neighbor show to "$router" | sed 's/^/router /'
  done
  grep -hs ^nameserver /etc/resolv.conf /run/systemd/resolve/resolv.conf
  if [[ -n $virtual_ip && -n $(ip -4 route show match "$virtual_ip" scope link) ]]; then
    # Whatever its firewall does with a datagram, a machine first answers the ARP request for it.
    echo >"/dev/udp/$virtual_ip/9"
    # The kernel asks again for an address that it has known before, but only after five seconds.
    for _ in {1..20}; do
      sleep 0.5
      [[ $(ip -4 neighbor show to "$virtual_ip") =~ DELAY|PROBE ]] || break
    done
    ip -4 neighbor show to "$virtual_ip" nud reachable | sed 's/^/neighbor /'
  fi
} </dev/null | sed 's/^/kubeadm-ha: /'
`;
}

/** Reads what {@link factsScript} has printed. */
export function parseFacts(printed: string, virtualIp: string | undefined): SurveyFacts {
  const lines = [...printed.matchAll(/kubeadm-ha: (.*)$/gm)].map(([, line = ""]) =>
    line.split(/\s+/),
  );
  // Returns the lines that begin with this word, each as the list of its remaining words.
  const linesOf = (kind: string): string[][] =>
    lines.flatMap(([first, ...words]) => (first === kind ? [words] : []));
  const tunnels = linesOf("tunnel").flat();
  // A line reads `192.168.1.1 dev eth0 lladdr 52:54:00:12:35:02 REACHABLE`.
  const routers = linesOf("router").flatMap((words) => {
    const [ip = "", mac] = [words[0], wordAfter("lladdr", words)];
    return mac !== undefined && ipv4.safeParse(ip).success ? [[ip, mac] as const] : [];
  });
  const addresses = linesOf("address").flatMap(([text = "", device]) => {
    const [address = ""] = text.split("/");
    if (!machineAddress.safeParse(address).success) return [];
    return networkIn(text).map((network) => ({
      address,
      network,
      device,
      isTunnel: tunnels.includes(device ?? ""),
      routers: new Map(routers.filter(([ip]) => network.contains(ip))),
    }));
  });
  const routes = routesIn(linesOf("route"), addresses);
  // $SSH_CONNECTION is the client's address and port, and then the server's address and port.
  const [client = "", , arrivedAt] = linesOf("connection")[0] ?? [];
  // Every word of these lines that is an address or a network counts: destinations, gateways and name servers.
  const mustReach = [...["route", "rule", "nameserver"].flatMap(linesOf), [client]]
    .flat()
    .flatMap(networkIn);
  return {
    hostname: linesOf("hostname")[0]?.[0] ?? "",
    kernel: linesOf("kernel")[0]?.[0] ?? "",
    memoryMib: Math.floor(Number(linesOf("memory")[0]?.[0]) / 1024) || 0,
    cpus: Number(linesOf("cpus")[0]?.[0]) || 1,
    hasBtf: linesOf("btf").length > 0,
    system: linesOf("system")[0]?.join(" ") ?? "",
    containerd: linesOf("containerd").flatMap(([status, name = "", version = ""]) =>
      status === "installed" ? { package: name, version } : [],
    )[0],
    addresses,
    routes,
    ipv6Addresses: ipv6AddressesIn(linesOf("ipv6")),
    arrivedAt,
    defaultAddress: routes.find(({ network }) => network.bitmask === 0)?.source,
    // Networks larger than a /8 are left out. VPNs replace the default route by two /1 routes, which would overlap with every network.
    networks: [...addresses.map(({ network }) => network), ...mustReach].filter(
      ({ bitmask }) => bitmask >= 8,
    ),
    seesVirtualIp:
      linesOf("neighbor").length > 0 || addresses.some(({ address }) => address === virtualIp),
  };
}

/**
 * Reads lines such as `default via 192.168.1.1 dev eth0` and `10.8.0.0/16 dev wg0 table 52`. A default route counts only in the main
 * table, because in another one it usually serves one source address. Among equals, the main table wins, and then the lowest metric,
 * which `ip` lists first.
 */
function routesIn(
  lines: readonly (readonly string[])[],
  addresses: readonly InterfaceAddress[],
): SurveyFacts["routes"] {
  return lines
    .toSorted((a, b) => Number(a.includes("table")) - Number(b.includes("table")))
    .flatMap((words) => {
      const [destination = ""] = words;
      const isDefault = destination === "default" && !words.includes("table");
      const source =
        wordAfter("src", words) ??
        addresses.find(({ device }) => device === wordAfter("dev", words))?.address;
      return networkIn(isDefault ? "0.0.0.0/0" : destination).map((network) => ({
        network,
        source,
      }));
    })
    .toSorted((a, b) => b.network.bitmask - a.network.bitmask);
}

function wordAfter(keyword: string, words: readonly string[]): string | undefined {
  return words.find((_, i) => words[i - 1] === keyword);
}

/**
 * Returns the IPv6 addresses that a node could keep using. Those with the flag `dynamic` expire, and so come last.
 *
 * @param lines the words of each line of `ip -oneline address show`, such as `2: eth0 inet6 2001:db8::5/64 scope global dynamic`.
 */
function ipv6AddressesIn(lines: readonly (readonly string[])[]): SurveyFacts["ipv6Addresses"] {
  const unusable = ["temporary", "deprecated", "dadfailed"];
  return lines
    .filter((words) => !unusable.some((flag) => words.includes(flag)))
    .toSorted((a, b) => Number(a.includes("dynamic")) - Number(b.includes("dynamic")))
    .flatMap(([, device, , text = ""]) => {
      const { data: address } = ipv6Address.safeParse(text.split("/")[0]);
      return address === undefined ? [] : [{ address, device }];
    });
}

/** Parses an IPv4 address or network into a list of one element. Any other word gives an empty list. */
export function networkIn(word: string): Netmask[] {
  const [, address] = /^([\d.]+)(\/([12]?\d|3[0-2]))?$/.exec(word) ?? [];
  return ipv4.safeParse(address).success ? [new Netmask(word)] : [];
}
