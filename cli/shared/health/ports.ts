// Load balancers can forward ports such as 443 to the nodes. `kubeadm-ha status` shows which nodes pass their health checks.
import { forwardedPortsOf, ingressNodesOf } from "../../../config/facts/forwardedPorts";
import type { Spec } from "../../../config/schema/spec";
import { factsOf, isUp, namesOf } from "./cluster";
import type { Answers } from "./facts";
import { networkedNodes } from "./kubernetesProblems";
import { hostMessage, type Message, type Observations } from "./observations";

/** The state of a forwarded port. A node that no load balancer has reported, or that is in maintenance, is neither `up` nor `down`. */
export interface PortStatus {
  readonly name: string;
  readonly port: number;
  /** The nodes that pass the health check of every load balancer that has answered. */
  readonly up: readonly string[];
  /** The nodes that fail the health check of at least one load balancer. */
  readonly down: readonly string[];
}

/** The state of each forwarded port. */
export function portsOf(spec: Spec, answers: Answers): PortStatus[] {
  // Each load balancer reports one check for each port and node. Other hosts report none.
  const checks = [...answers.keys()].flatMap((host) => factsOf(answers, host).forwardedPorts ?? []);
  return forwardedPortsOf(spec).map(({ name, port, nodes }) => {
    const nodesWithResult = (up: boolean): Set<string> =>
      new Set(
        checks.filter((check) => check.name === name && check.up === up).map(({ node }) => node),
      );
    const passed = nodesWithResult(true);
    const failed = nodesWithResult(false);
    const names = nodes.filter(({ maintenance }) => !maintenance).map((node) => node.name);
    const up = names.filter((node) => passed.has(node) && !failed.has(node));
    return { name, port, up, down: names.filter((node) => failed.has(node)) };
  });
}

/** Returns a line for each port, such as `443 (https): 2 of 3 nodes answer; not w1`. */
export function portLines(ports: readonly PortStatus[]): string[] {
  return ports.map(({ name, port, up, down }) => {
    if (up.length + down.length === 0) return `${port} (${name}): no load balancer reports a node`;
    const downSuffix =
      down.length === 0 ? "" : `; not ${namesOf(down.map((node) => ({ name: node })))}`;
    return `${port} (${name}): ${up.length} of ${up.length + down.length} nodes answer${downSuffix}`;
  });
}

/**
 * Returns the messages of the problem that `status` calls ForwardedPortDown: a load balancer runs, but reaches no node behind a port.
 * An application need not run on all nodes, so only the ingress is a problem if just some nodes do not answer.
 */
export function portProblems({ spec, answers, cluster }: Observations): string[] {
  return forwardedPortsOf(spec).flatMap(({ name, port }) => {
    const balancersWithoutNodes = cluster.loadBalancers.filter((balancer) => {
      const checks = factsOf(answers, balancer.name).forwardedPorts ?? [];
      // A port has no checks until `pulumi up` has configured it, or if the load balancer has not reported in time: see StatusIncomplete.
      const ofPort = checks.filter((check) => check.name === name);
      return isUp(balancer) && ofPort.length > 0 && !ofPort.some(({ up }) => up);
    });
    return balancersWithoutNodes.length === 0
      ? []
      : `no node answers behind port ${port} (${name}) of ${namesOf(balancersWithoutNodes)}`;
  });
}

/** Returns the messages of IngressNodeDown. Nodes that other problems name are left out, and so are all while ForwardedPortDown applies. */
export function ingressNodeProblems(seen: Observations): Message[] {
  const { spec, answers } = seen;
  // The two ports of the ingress come first.
  const ports = portsOf(spec, answers).slice(0, 2);
  if (ports.some(({ up }) => up.length === 0) && portProblems(seen).length > 0) return [];
  const working = new Set(networkedNodes(seen).map(({ name }) => name));
  return ingressNodesOf(spec)
    .filter(({ name }) => working.has(name) && ports.some(({ down }) => down.includes(name)))
    .map(({ name }) =>
      hostMessage(
        name,
        "its ingress does not answer",
        `restart Traefik there, which restores its host ports: \`kubectl -n kube-system delete pod -l k8s-app=traefik --field-selector spec.nodeName=${name}\`; if that does not help, read that pod's events, and check the firewalls on the way to the node`,
      ),
    );
}
