// Collects everything that `kubeadm-ha adopt` reads from a node: the output of the script read-node.sh, and the configuration files of
// the kubelet, containerd and apt. The other files in this directory interpret that inventory.
import { sectionsIn } from "../../../shared/hosts/sections";
import type { FoundNode } from "../foundCluster";

/**
 * The kinds of facts that a node reports. Each is a line `KIND VALUE`, such as "package kubeadm", "cgroup v1" or "driver systemd". The
 * function `facts` in components/scripts/steps/inspection/read-node.sh shows what each kind means.
 */
type Fact =
  | ("package" | "program" | "unit" | "kill-mode" | "swap" | "cgroup")
  | ("logins" | "resolver" | "proxy" | "driver" | "edited" | "timer");

/** What a node has said about itself. */
export interface Inventory {
  readonly host: FoundNode;
  /** The texts of the node's configuration files, by path. */
  readonly files: ReadonlyMap<string, string>;
  /** The values of the facts of one kind. For the line "package kubelet", `facts("package")` has "kubelet". */
  facts(kind: Fact): readonly string[];
  /** A section of the script's output by its name, such as "kubelet-command"; empty if the command for that section has failed. */
  part(name: string): string;
}

/**
 * The files that hold the settings `kernelModules` and `sysctls`, if a stack has managed the node before.
 * components/scripts/node/node-needs.sh writes them.
 */
export const filesOfNeeds = {
  kernelModules: "/etc/modules-load.d/kubeadm-ha-nodes.conf",
  sysctls: "/etc/sysctl.d/99-zzz-kubeadm-ha.conf",
} as const;

/** kubeadm-ha's private list of apt sources, which a node has after `kubeadm-ha convert`, for example. A plain `apt-get` ignores it. */
export const ownSourcesFile = "/var/lib/kubeadm-ha/sources.list.d/kubeadm-ha.list";

/** The files with the host's name servers. The second has those of systemd-resolved. */
export const resolverFiles = ["/etc/resolv.conf", "/run/systemd/resolve/resolv.conf"] as const;

/** The file with the present value of the sysctl net.ipv4.ip_local_reserved_ports. */
export const reservedPortsFile = "/proc/sys/net/ipv4/ip_local_reserved_ports";

/** The paths and glob patterns of the files that are read from each node. */
const filesToRead = [
  ...Object.values(filesOfNeeds),
  ownSourcesFile,
  ...resolverFiles,
  reservedPortsFile,
  "/var/lib/kubelet/config.yaml",
  "/var/lib/kubelet/kubeadm-flags.env",
  "/etc/default/kubelet",
  "/etc/containerd/config.toml",
  "/etc/containerd/conf.d/*.toml",
  // Only these names are read, because the directories may also hold a client's private key, which we do not need.
  ...["containerd", "docker"].flatMap((program) =>
    ["hosts.toml", "*.crt", "*.cert"].map((name) => `/etc/${program}/certs.d/*/${name}`),
  ),
  ...["", ".d/*.list", ".d/*.sources"].map((end) => `/etc/apt/sources.list${end}`),
];

/** Runs read-node.sh on a node, and fetches the node's configuration files. */
export async function inventoryOf(host: FoundNode): Promise<Inventory> {
  const parts = sectionsIn(await host.inspect("read-node", {}));
  const part = (name: string): string => parts.get(name) ?? "";
  const facts = (kind: Fact): string[] =>
    linesOf(part("facts")).flatMap((line) =>
      line.startsWith(`${kind} `) ? [line.slice(kind.length + 1)] : [],
    );
  return { host, files: await host.readFiles(filesToRead), facts, part };
}

/** The lines of a text that are not empty. */
export function linesOf(text: string): string[] {
  return text.split("\n").filter((line) => line !== "");
}

/** The paths of the inventory's files below a directory. */
export function filesIn({ files }: Inventory, directory: string): string[] {
  return [...files.keys()].filter((path) => path.startsWith(`${directory}/`));
}
