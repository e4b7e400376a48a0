// The checks of `kubeadm-ha status` on who belongs to the cluster: hosts that it lacks, hosts that it has given up, and foreign Nodes.
import { hostEntriesOf } from "../../../config/facts/topology";
import { maintainedHostsOf, outageOf } from "../hosts/maintainedHosts";
import { namesOf } from "./cluster";
import type { NodeFacts } from "./facts";
import type { GoneHost } from "./goneHosts";
import { hostFactsOf } from "./hostFacts";
import { hostMessage, type Message, type Observations, type ProblemRules } from "./observations";

const standDownCauses = {
  removed: "the cluster has removed it",
  restored: "the cluster was restored without it",
};

/** The rules about the cluster's members. */
export const memberRules = {
  GoneHostRuns: ({ goneHosts = [] }) =>
    goneHosts
      .filter(({ state }) => state === "runs")
      .map(({ name, role, hasVirtualIp }) => ({
        problem:
          `${name} has \`gone: true\`, but runs${hasVirtualIp ? ", and has the virtual IP" : ""}` +
          (role === "worker"
            ? "; its pods may run twice"
            : "; clients that reach it may use an old copy of the cluster, and lose their writes"),
        fix: `switch ${name} off now, and erase it before it starts in this network again`,
      })),
  HostStoodDown: (seen) =>
    hostFactsOf(seen).flatMap(([name, { stoodDown }]) =>
      stoodDown === undefined
        ? []
        : hostMessage(
            name,
            `it has stood down, and serves nobody, because ${standDownCauses[stoodDown]}`,
            `run \`pulumi up\` or \`kubeadm-ha repair ${name}\`, which takes it back`,
          ),
    ),
  RedundancyLost({ spec, goneHosts }) {
    if (goneHosts === undefined) return [];
    const gone = goneHosts.filter(({ role }) => role !== "worker");
    const away = hostEntriesOf(spec).flatMap(({ role, host }) =>
      role !== "worker" && host.maintenance ? [host] : [],
    );
    const messagesFor = (
      lacking: readonly { name: string }[],
      mark: string,
      fix: string,
    ): Message[] =>
      lacking.length === 0
        ? []
        : [{ problem: `the cluster runs without ${namesOf(lacking)} (\`${mark}: true\`)`, fix }];
    return [
      ...messagesFor(gone, "gone", "run `kubeadm-ha replace HOST` for each"),
      ...messagesFor(
        away,
        "maintenance",
        "when a host is back, remove `maintenance` from its entry, and run `pulumi up`",
      ),
    ];
  },
  NodeUnknown: (seen) =>
    foreignNodesOf(seen)
      .filter((node) => !isJoinedByHand(seen, node))
      .map(({ name }) => ({
        problem: `the cluster has the Node ${name}, which the stack file ${isGone(seen, name) ? "has given up" : "does not have"}`,
        fix: `if you have just changed the stack file, run \`pulumi up\`; otherwise switch that machine off, and run \`kubectl delete node ${name}\``,
      })),
} satisfies ProblemRules;

function isGone({ goneHosts = [] }: Observations, node: string): boolean {
  return goneHosts.some(({ name }) => name === node);
}

function foreignNodesOf({ cluster, readings: { nodes = [] } }: Observations): NodeFacts[] {
  return nodes.filter((node) => cluster.nodes.every(({ name }) => name !== node.name));
}

/** Whether a foreign Node may be a working worker that the user has added with `kubeadm join`, which is allowed. */
function isJoinedByHand(seen: Observations, { name, ready }: NodeFacts): boolean {
  const hasApiServer = seen.readings.pods?.some(
    ({ app, node }) => app === "kube-apiserver" && node === name,
  );
  return ready && !hasApiServer && !isGone(seen, name);
}

/** The working workers that the stack file does not have. They are no problem. */
export function otherWorkersOf(seen: Observations): string[] {
  return foreignNodesOf(seen).flatMap((node) => (isJoinedByHand(seen, node) ? [node.name] : []));
}

/** The hosts without which the API fails. While RedundancyLost applies, that is not the file's design, and none is listed. */
export function singlePointsOf(seen: Observations): string[] {
  if (memberRules.RedundancyLost(seen).length > 0) return [];
  const { spec } = seen;
  return maintainedHostsOf(spec).flatMap((host) => (outageOf(spec, host) ? [host.name] : []));
}

/** Returns the lines about the hosts with `gone: true` that run, but do no harm. */
export function stoodDownLines(goneHosts: readonly GoneHost[]): string[] {
  return goneHosts
    .filter(({ state }) => state === "stood-down")
    .map(
      ({ name }) =>
        `${name} runs, but has stood down, and does no harm; switch it off or erase it, or remove \`gone\` and run \`pulumi up\` to take it back`,
    );
}
