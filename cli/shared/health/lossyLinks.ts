// Finds the hosts whose link loses packets. A load balancer with peers judges its own link. A node's link is judged by the pings with
// which the control plane nodes test the pod network, which needs no login to that node.
import { factsOf } from "./cluster";
import type { Answers } from "./facts";
import { fixes } from "./fixes";
import { hostMessage, type Message, type Observations } from "./observations";

/** From which share of lost pings on, in percent, a path counts as lossy. */
const minLoss = 10;

/** Returns the hosts whose link loses packets now, each with what shows that. */
export function lossyLinksIn({
  answers,
  cluster,
}: Pick<Observations, "answers" | "cluster">): ReadonlyMap<string, string> {
  const byPings = cluster.nodes.flatMap(({ name, state }) => {
    const loss = state === "maintenance" ? 0 : lossTo(name, answers);
    return loss < minLoss ? [] : [[name, `${loss} % of the pings to it got no answer`] as const];
  });
  const byOwnCheck = [...answers.keys()]
    .filter((name) => factsOf(answers, name).link === "lossy")
    .map((name) => [name, "keepalived's check has found that"] as const);
  return new Map([...byOwnCheck, ...byPings]);
}

/** Returns the messages of the problem LinkLossy. */
export function lossyLinkProblems(seen: Observations): readonly Message[] {
  return [...lossyLinksIn(seen)].map(([host, sign]) =>
    hostMessage(host, `its link loses packets (${sign})`, fixes.LinkLossy),
  );
}

/**
 * Returns the least loss that a witness has on its path to a node. A host is only a witness if it loses nothing to some other node, which
 * proves its own link. A node that answers no ping is not in `pingLoss`: it is down, or drops pings.
 */
function lossTo(node: string, answers: Answers): number {
  const losses = [...answers.keys()].flatMap((name) => {
    const paths = Object.entries(factsOf(answers, name).pingLoss ?? {});
    const isWitness = paths.some(([, loss]) => loss === 0);
    return paths.flatMap(([to, loss]) => (isWitness && to === node ? [loss] : []));
  });
  return losses.length === 0 ? 0 : Math.min(...losses);
}
