import { networkDaemons, type NetworkDaemon } from "../network/daemons";
import { footprints, type Footprint } from "../network/footprints";
import { shellQuote } from "../text/assignments";

const all = (...fields: readonly (keyof Footprint)[]): string[] =>
  fields.flatMap((field) => footprints.flatMap((footprint) => footprint[field] ?? []));

const daemonName = ({ daemonSet }: NetworkDaemon): string =>
  `${daemonSet.namespace}/${daemonSet.name}`;

/** Arrays of bash, by the script that gets them. */
const arrays: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>> = {
  "pod-networks": {
    NETWORK_DAEMONS: networkDaemons.map(daemonName),
    NETWORK_DAEMONS_LEFT_TO_USER: networkDaemons.filter((one) => one.leftToUser).map(daemonName),
    NETWORK_POD_LISTS: networkDaemons.map(
      ({ daemonSet: { namespace, selector } }) =>
        `${namespace}/pods?labelSelector=${encodeURIComponent(selector)}`,
    ),
    NETWORK_LINKS: all("links"),
    NETWORK_FILTER_PREFIXES: all("filterPrefixes"),
    NETWORK_PINS: all("pins"),
    NETWORK_ADDRESS_FOLDERS: all("addressFolders", "runFolder"),
    NETWORK_FOLDERS: all("folders"),
    NETWORK_FILES: all("files"),
    NETWORK_CHAIN_PREFIXES: all("chainPrefixes"),
    NETWORK_COMMENT_PREFIXES: all("commentPrefixes"),
    NETWORK_SET_PREFIXES: all("setPrefixes"),
    NETWORK_TABLES: all("tables"),
  },
  "former-network": {
    FORMER_LINKS: [all("links").join("|")],
    FORMER_CHAINS: [all("chainPrefixes").join("|")],
    FORMER_PATHS: all("runFolder", "pins", "lastingPins"),
  },
};

/**
 * What a script must know of all pod networks, as lines of bash for its end; empty for most scripts. These cannot be parameters: a
 * teardown gets its parameters from a state that may be older than the host's scripts, and systemd runs some steps without Pulumi.
 */
export function networkVariables(script: string): string {
  return Object.entries(arrays[script] ?? {})
    .map(([name, values]) => `${name}=(${values.map(shellQuote).join(" ")})\n`)
    .join("");
}
