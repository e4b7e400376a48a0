// Generates bash arrays with the names of what the known pod networks leave on a host (interfaces, iptables chains, files). The arrays are
// appended to two shell scripts, which look for these things or remove them. `Footprint` in network/footprints.ts explains each list.
import { networkDaemons, type NetworkDaemon } from "../network/daemons";
import { footprints, type Footprint } from "../network/footprints";
import { shellQuote } from "../text/assignments";

/** Collects these fields of all footprints. A footprint lists what one pod network, such as Cilium, leaves on a host. */
const ofAllNetworks = (...fields: readonly (keyof Footprint)[]): string[] =>
  fields.flatMap((field) => footprints.flatMap((footprint) => footprint[field] ?? []));

const daemonName = ({ daemonSet }: NetworkDaemon): string =>
  `${daemonSet.namespace}/${daemonSet.name}`;

/**
 * The arrays for each script. pod-networks.sh works with a node's pod network, and former-network.sh finds the remains of an earlier one.
 */
export const arraysByScript: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>> =
  {
    "pod-networks": {
      // A "network daemon" is the DaemonSet of a pod network, as `namespace/name`.
      NETWORK_DAEMONS: networkDaemons.map(daemonName),
      // Steps leave these DaemonSets alone, unless kubeadm-ha's annotation shows that it has installed them.
      NETWORK_DAEMONS_LEFT_TO_USER: networkDaemons
        .filter((daemon) => daemon.leftToUser)
        .map(daemonName),
      // These are the API paths that list the pods of each DaemonSet.
      NETWORK_POD_LISTS: networkDaemons.map(
        ({ daemonSet: { namespace, selector } }) =>
          `${namespace}/pods?labelSelector=${encodeURIComponent(selector)}`,
      ),
      NETWORK_LINKS: ofAllNetworks("links"),
      NETWORK_FILTER_PREFIXES: ofAllNetworks("filterPrefixes"),
      // Pins are the files below /sys/fs/bpf that keep BPF programs alive.
      NETWORK_PINS: ofAllNetworks("pins"),
      NETWORK_ADDRESS_FOLDERS: ofAllNetworks("addressFolders", "runFolder"),
      NETWORK_FOLDERS: ofAllNetworks("folders"),
      NETWORK_FILES: ofAllNetworks("files"),
      NETWORK_CHAIN_PREFIXES: ofAllNetworks("chainPrefixes"),
      NETWORK_COMMENT_PREFIXES: ofAllNetworks("commentPrefixes"),
      NETWORK_SET_PREFIXES: ofAllNetworks("setPrefixes"),
      NETWORK_TABLES: ofAllNetworks("tables"),
    },
    "former-network": {
      // Each of the first two arrays has a single element: a regular expression with all names as alternatives.
      FORMER_LINKS: [ofAllNetworks("links").join("|")],
      FORMER_CHAINS: [ofAllNetworks("chainPrefixes").join("|")],
      FORMER_PATHS: ofAllNetworks("runFolder", "pins", "lastingPins"),
    },
  };

/**
 * Returns the lines of bash to append to a script, which are empty for most scripts. The arrays are part of the script, and not parameters
 * of a step, for two reasons. A teardown gets its parameters from Pulumi's state, which may be older than the host's scripts. And systemd
 * runs some steps without Pulumi.
 */
export function networkVariables(script: string): string {
  return Object.entries(arraysByScript[script] ?? {})
    .map(([name, values]) => `${name}=(${values.map(shellQuote).join(" ")})\n`)
    .join("");
}
