// Writes the lines of a plan about the static pods that the user runs on control plane nodes, such as kube-vip.
//
// The step `static-pods` gets a host's pods in the parameter PODS. This file compares the value that was last applied with the new value.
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

/** Returns the lines of PODS with which the step `static-pods` last succeeded on a host. */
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

/** Builds one line of the plan for the same change on several hosts. */
function podAction(situation: Situation, text: string, changes: readonly PodChange[]): Action {
  const hasOneApiServer = situation.hasOnlyOne.apiServer;
  const hosts = changes.map(({ host }) => host);
  const kind = changes[0]?.kind ?? "change";
  // If a pod with a virtual IP stops, another control plane node takes the address over. If there is no other, the API is down.
  const releasesVirtualIp =
    kind !== "create" && hosts.some((host) => virtualIpsOf(situation, host).length > 0);
  const remark = releasesVirtualIp && !hasOneApiServer ? "; the virtual IP moves" : "";
  const podRestarts = onHosts(hosts, ["static-pod"]);
  const kubeletRestarts = onHosts(hosts, ["kubelet"]);
  return action(kind, text.replace("%", inTurn(hosts)) + remark, hosts, {
    restarts: kind === "restart" ? podRestarts : [],
    // Even a new static pod may cause a restart, because it may replace a manifest that somebody has put there by hand.
    mayRestart: kind === "restart" ? kubeletRestarts : [...podRestarts, ...kubeletRestarts],
    apiAway: releasesVirtualIp && hasOneApiServer,
  });
}

/** Compares each pod's files on one host. Without `knowsSecrets`, the contents of the files with secrets are not compared. */
function changesOf(
  host: string,
  before: readonly PodLine[],
  after: readonly PodLine[],
  knowsSecrets: boolean,
): PodChange[] {
  const names = new Set([...after, ...before].map(({ name }) => name));
  return [...names].flatMap((name): PodChange[] => {
    // This maps the path of each of the pod's files to its `details`: the file's mode and content.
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
