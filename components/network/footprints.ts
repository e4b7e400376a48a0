import { shellQuote } from "../steps/assignments";
import { podNetworkLines } from "../steps/records";
import { footprints, type Footprint } from "./podNetwork";

/**
 * The footprints of all pod networks as arrays of bash, which are installed as the end of `pod-networks.sh`. They cannot be parameters:
 * a teardown gets its parameters from a state that may be older than the host's scripts, and systemd runs some steps without Pulumi.
 */
export function footprintArrays(): string {
  const arrays: Readonly<Record<string, (footprint: Footprint) => readonly string[]>> = {
    NETWORK_DAEMONS: ({ daemonSet: { namespace, name } }) => [`${namespace}/${name}`],
    NETWORK_POD_LISTS: ({ daemonSet: { namespace, selector } }) => [
      `${namespace}/pods?labelSelector=${encodeURIComponent(selector)}`,
    ],
    NETWORK_LINKS: ({ links }) => links,
    NETWORK_ADDRESS_FOLDERS: ({ addressFolders }) => addressFolders,
    NETWORK_FOLDERS: ({ folders }) => folders,
    NETWORK_FILES: ({ files }) => files,
    NETWORK_CHAIN_PREFIXES: ({ chainPrefixes }) => chainPrefixes,
    NETWORK_TABLES: ({ tables }) => tables,
    NETWORK_ROUTE_NOTES: ({ routedNetwork: note }) => (note ? [`${note.file} ${note.key}`] : []),
  };
  return Object.entries(arrays)
    .map(([name, of]) => `${name}=(${footprints.flatMap(of).map(shellQuote).join(" ")})\n`)
    .join("");
}

/** The pod networks that must not run beside the one of this manifest, which is empty if the stack file has none. */
export function otherNetworks(manifest: string): string {
  return podNetworkLines(
    footprints
      .filter(({ mark }) => !manifest.includes(mark))
      .map(({ name, daemonSet, removal }) => ({
        name,
        namespace: daemonSet.namespace,
        daemon: daemonSet.name,
        removal,
      })),
  );
}
