// Writes the lines of a plan about the static pods that the user runs on control plane nodes, such as kube-vip.
import { podLines, readPodLines, type PodLine } from "../../render/kubernetes/staticPods";
import { groupByNonEmptyKey } from "../groupByNonEmptyKey";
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
  const { wanted, stayingHosts } = situation;
  const { spec, secretFiles } = wanted;
  const knowsSecrets = secretFiles !== undefined;
  const changes = stayingHosts
    .filter(({ role }) => role === "control-plane")
    .flatMap(({ host }) => {
      const before = appliedPodLines(situation, host.name);
      const after = readPodLines(podLines(spec, host, secretFiles ?? {}));
      return changesOf(host.name, before, after, knowsSecrets);
    });
  const podActions = groupByNonEmptyKey(changes, ({ text }) => text).map(([text, group]) =>
    podAction(situation, text, group),
  );
  return [...handoverActions(situation), ...podActions];
}

/** Returns the lines of the step's last success on a host: one for each file of a pod, and one of the kind `address` for a virtual IP. */
function appliedPodLines({ state }: Situation, host: string): PodLine[] {
  return readPodLines(state.applied(`${host}-static-pods`)?.PODS);
}

function virtualIpsOf(situation: Situation, host: string): string[] {
  const addressLines = appliedPodLines(situation, host).filter(({ kind }) => kind === "address");
  return addressLines.map(({ value }) => value);
}

/** A control plane node that has left the stack file must give up its virtual IPs before it is removed. */
function handoverActions(situation: Situation): Action[] {
  const holders = situation.erasedHosts
    .map(({ name }) => name)
    .filter((name) => virtualIpsOf(situation, name).length > 0);
  if (holders.length === 0) return [];
  const addresses = new Set(holders.flatMap((name) => virtualIpsOf(situation, name)));
  const text = `let ${formatList(holders)} give up the virtual IP ${formatList([...addresses])} before the removal`;
  return [action("change", text, holders)];
}

/** Builds one line for the same change on several hosts. */
function podAction(situation: Situation, text: string, changes: readonly PodChange[]): Action {
  const { hasOnlyOne } = situation;
  const hosts = changes.map(({ host }) => host);
  const kind = changes[0]?.kind ?? "change";
  // If a pod with a virtual IP stops, another control plane node takes the address over. With only one node, the API is unavailable.
  const releasesVirtualIp =
    kind !== "create" && hosts.some((host) => virtualIpsOf(situation, host).length > 0);
  const remark = releasesVirtualIp && !hasOnlyOne.apiServer ? "; the virtual IP moves" : "";
  const podRestarts = onHosts(hosts, ["static-pod"]);
  const kubeletRestarts = onHosts(hosts, ["kubelet"]);
  return action(kind, text.replace("%", inTurn(hosts)) + remark, hosts, {
    restarts: kind === "restart" ? podRestarts : [],
    // A new static pod may replace a manifest that somebody has put there by hand.
    mayRestart: kind === "restart" ? kubeletRestarts : [...podRestarts, ...kubeletRestarts],
    apiAway: releasesVirtualIp && hasOnlyOne.apiServer,
  });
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
    const oldFiles = filesIn(before);
    const newFiles = filesIn(after);
    const pod = `the static pod ${name}`;
    if (oldFiles.size === 0) return [{ host, kind: "create", text: `start ${pod} on %` }];
    if (newFiles.size === 0) return [{ host, kind: "delete", text: `remove ${pod} from %` }];
    const changedPaths = [...new Set([...newFiles.keys(), ...oldFiles.keys()])].filter(
      (path) => oldFiles.get(path) !== newFiles.get(path),
    );
    const text = `restart ${pod} on %: ${summarizeChanges(changedPaths)}`;
    return changedPaths.length === 0 ? [] : [{ host, kind: "restart", text }];
  });
}
