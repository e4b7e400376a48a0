// Writes the lines of a plan about the static pods that the user runs on control plane nodes, such as kube-vip.
import { podLines, readPodLines, type PodLine } from "../../render/kubernetes/staticPods";
import { groupBy } from "../groupBy";
import { action, onHosts, type Action } from "../plan";
import type { Situation } from "../situation";
import { formatList, inTurn, summarizeChanges } from "../words";

/** What happens to one pod on one host. The text has `%` in place of the hosts, so that equal changes can share a line. */
interface PodChange {
  readonly host: string;
  readonly kind: Action["kind"];
  readonly text: string;
}

/** Lists the static pods that start, restart or end, and the virtual IPs that removed control plane nodes give up. */
export function staticPodActions(situation: Situation): Action[] {
  const { state, wanted, kept, erased, isAlone } = situation;
  const { spec, secretFiles } = wanted;
  // The parameter `PODS` has a line for each file of a pod, and a line of the kind `address` for a pod's virtual IP.
  const appliedTo = (host: string): PodLine[] =>
    readPodLines(state.applied(`${host}-static-pods`)?.PODS);
  const addressesOf = (host: string): string[] =>
    appliedTo(host).flatMap(({ kind, value }) => (kind === "address" ? value : []));

  // `kept` has the running hosts that stay, and `erased` those that have left the stack file.
  const changes = kept
    .filter(({ role }) => role === "control-plane")
    .flatMap(({ host }) => {
      const after = readPodLines(podLines(spec, host, secretFiles ?? {}));
      return changesOf(host.name, appliedTo(host.name), after, secretFiles !== undefined);
    });
  const leavingIpHolders = erased
    .map(({ name }) => name)
    .filter((name) => addressesOf(name).length > 0);
  const addresses = formatList([...new Set(leavingIpHolders.flatMap(addressesOf))]);
  const handoverText = `let ${formatList(leavingIpHolders)} give up the virtual IP ${addresses} before the removal`;
  return [
    ...(leavingIpHolders.length > 0 ? [action("change", handoverText, leavingIpHolders)] : []),
    ...groupBy(changes, ({ text }) => text).map(([text, group]) => {
      const hosts = group.map(({ host }) => host);
      const kind = group[0]?.kind ?? "change";
      // If a pod with a virtual IP stops, another control plane node takes the address over. With only one node, the API is unavailable.
      const movesVirtualIp =
        kind !== "create" && hosts.some((host) => addressesOf(host).length > 0);
      const also = movesVirtualIp && !isAlone.apiServer ? "; the virtual IP moves" : "";
      const pods = onHosts(hosts, ["static-pod"]);
      const kubelets = onHosts(hosts, ["kubelet"]);
      return action(kind, text.replace("%", inTurn(hosts)) + also, hosts, {
        restarts: kind === "restart" ? pods : [],
        // A new static pod may replace a manifest that somebody has put there by hand.
        mayRestart: kind === "restart" ? kubelets : [...pods, ...kubelets],
        apiAway: movesVirtualIp && isAlone.apiServer,
      });
    }),
  ];
}

/** Compares each pod's files. A preview may not know the secrets, and then leaves the files that contain any out of the comparison. */
function changesOf(
  host: string,
  before: readonly PodLine[],
  after: readonly PodLine[],
  knowsSecrets: boolean,
): PodChange[] {
  const names = new Set([...after, ...before].map(({ name }) => name));
  return [...names].flatMap((name): PodChange[] => {
    // This maps the path of each of the pod's files to a text that changes with the file.
    const filesIn = (lines: readonly PodLine[]): Map<string, string> =>
      new Map(
        lines
          .filter((line) => line.name === name && line.kind === "file")
          .map(({ value, details, isSecret }) => [value, isSecret && !knowsSecrets ? "" : details]),
      );
    const was = filesIn(before);
    const is = filesIn(after);
    const pod = `the static pod ${name}`;
    if (was.size === 0) return [{ host, kind: "create", text: `start ${pod} on %` }];
    if (is.size === 0) return [{ host, kind: "delete", text: `remove ${pod} from %` }];
    const changedPaths = [...new Set([...is.keys(), ...was.keys()])].filter(
      (path) => was.get(path) !== is.get(path),
    );
    const text = `restart ${pod} on %: ${summarizeChanges(changedPaths)}`;
    return changedPaths.length === 0 ? [] : [{ host, kind: "restart", text }];
  });
}
