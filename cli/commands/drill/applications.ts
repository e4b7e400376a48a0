// Measures what applications notice when `kubeadm-ha drill node` disconnects a node on purpose. During the drill, the step `watch-drill`
// runs on a control plane node, and lets test clients call test pods again and again. This file builds the step's parameters, and evaluates
// the clients' attempts. One test application, "the single replica", has its only pod on the disconnected node.
// The end of the file lists the user's own applications that have all their pods on one node.
import { smokeTestParameters } from "../../../components/render/kubernetes/smokeTest";
import type { Values } from "../../../components/steps/steps";
import { forwardedPortsOf } from "../../../config/facts/forwardedPorts";
import { endpointOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { indentedTable } from "../../shared/terminal/table";

/** One request of a test client. Times are milliseconds by the clock of the host that runs `watch-drill`. */
interface ClientAttempt {
  /** What the client has tried to reach: `dns`, `service`, `replica` or `ingress`. */
  readonly kind: string;
  readonly begin: number;
  readonly end: number;
  readonly failed: boolean;
}

/** What the loss of a node has cost. Times are seconds. */
export interface ApplicationCosts {
  /** How many DNS queries have failed, out of how many, and for how long. */
  readonly dns: { readonly failed: number; readonly asked: number; readonly seconds: number };
  /** For how long connections to a Service have failed, although the Service still had a pod on another node. */
  readonly service: number;
  /** After how long the test application with a single replica answered again; `undefined` if it did not. */
  readonly replica: number | undefined;
  /** The longest wait on an open connection through the ingress; `undefined` if no client has reached the ingress. */
  readonly ingress: number | undefined;
}

/** The step keeps connections to the ingress open: enough that each node gets some, but no more than a script can handle. */
const ingressConnections = { perNode: 2, most: 60 };

/** Returns the parameters with which `watch-drill` begins to watch a node for so many seconds. */
export function watchValues(spec: Spec, node: string, seconds: number): Values<"watch-drill"> {
  const { DNS_ADDRESS, DNS_DOMAIN } = smokeTestParameters(spec);
  const values = { NODE: node, LIMIT_SECONDS: String(seconds), DNS_ADDRESS, DNS_DOMAIN };
  // With an ingress, the first port that the load balancers forward to the nodes is its HTTP port.
  const [http] = spec.ingress?.enabled ? forwardedPortsOf(spec) : [];
  if (http === undefined) return { ACTION: "begin", ...values };
  const count = Math.min(ingressConnections.perNode * http.nodes.length, ingressConnections.most);
  const INGRESS = `${endpointOf(spec).host}:${http.port}`;
  return { ACTION: "begin", ...values, INGRESS, INGRESS_CONNECTIONS: String(count) };
}

/**
 * Evaluates the step's lines `KIND BEGIN END ok|failed`, one for each attempt. The start of the single replica's longest outage counts as
 * the moment when the node was disconnected ("the fault"). That way, all times come from one host's clock.
 */
export function costsIn(printed: string): ApplicationCosts {
  const attempts = [...printed.matchAll(/^(\w+) (\d+) (\d+) (ok|failed)$/gm)].map(
    ([, kind = "", begin, end, result]): ClientAttempt => ({
      kind,
      begin: Number(begin),
      end: Number(end),
      failed: result === "failed",
    }),
  );
  const replicaOutage = longestOutage(attempts.filter(({ kind }) => kind === "replica"));
  const attemptsSinceFault = (kind: string): ClientAttempt[] =>
    attempts.filter((attempt) => attempt.kind === kind && attempt.end > replicaOutage.from);
  const failures = (kind: string): ClientAttempt[] =>
    attemptsSinceFault(kind).filter(({ failed }) => failed);
  const secondsUntilLastFailure = (kind: string): number => {
    const lastFailure = Math.max(replicaOutage.from, ...failures(kind).map(({ begin }) => begin));
    return (lastFailure - replicaOutage.from) / 1000;
  };
  const ingressWaits = attemptsSinceFault("ingress").map(({ begin, end }) => (end - begin) / 1000);
  return {
    dns: {
      failed: failures("dns").length,
      asked: attemptsSinceFault("dns").length,
      seconds: secondsUntilLastFailure("dns"),
    },
    service: secondsUntilLastFailure("service"),
    replica:
      replicaOutage.to === undefined ? undefined : (replicaOutage.to - replicaOutage.from) / 1000,
    ingress: ingressWaits.length === 0 ? undefined : ingressWaits.reduce((a, b) => Math.max(a, b)),
  };
}

/** Finds the longest time between two successes. `to` is missing if that outage lasts until the last attempt. */
function longestOutage(attempts: readonly ClientAttempt[]): { from: number; to?: number } {
  const successTimes = attempts.filter(({ failed }) => !failed).map(({ end }) => end);
  const endOfWatch = attempts.at(-1)?.end ?? 0;
  const outages = successTimes.map((from, i) => ({ from, to: successTimes[i + 1] }));
  const lengthOf = ({ from, to }: (typeof outages)[number]): number => (to ?? endOfWatch) - from;
  const longestFirst = outages.toSorted((a, b) => lengthOf(b) - lengthOf(a));
  return longestFirst[0] ?? { from: 0 };
}

/** Formats the costs as a table. */
export function costLines({ dns, service, replica, ingress }: ApplicationCosts): string[] {
  const seconds = (value: number): string => `${value.toFixed(1)} s`;
  const during = dns.failed === 0 ? "" : `, for ${seconds(dns.seconds)}`;
  const rows = [
    ["DNS queries from a pod on another node", `${dns.failed} of ${dns.asked} failed${during}`],
    ["a Service with a surviving replica", `failed at times for ${seconds(service)}`],
    [
      "a single replica without a volume",
      replica === undefined ? "did not come back" : `was back after ${seconds(replica)}`,
    ],
    [
      "an open connection through the ingress",
      ingress === undefined ? "was not measured" : `hung for at most ${seconds(ingress)}`,
    ],
  ];
  return indentedTable(rows);
}

/** An application whose Ready pods are all on one node, so that the loss of that node interrupts it. */
export interface CrowdedApplication {
  readonly node: string;
  /** `NAMESPACE/KIND.GROUP/NAME`. */
  readonly application: string;
  readonly replicas: number;
}

/** Reads the output of the action `list` of `watch-drill`: a line `NODE APPLICATION REPLICAS` for each such application. */
export function crowdedIn(printed: string): CrowdedApplication[] {
  return [...printed.matchAll(/^(\S+) (\S+) (\d+)$/gm)].map(
    ([, node = "", application = "", replicas]) => ({
      node,
      application,
      replicas: Number(replicas),
    }),
  );
}

/** Names the applications that the loss of a node would interrupt. @param node default: any node. */
export function crowdedLines(all: readonly CrowdedApplication[], node?: string): string[] {
  const crowded = all.filter((application) => node === undefined || application.node === node);
  if (crowded.length === 0) return [`No application has all its pods on ${node ?? "one node"}.`];
  const rows = crowded.map(({ application, replicas, node: on }) => [
    application,
    replicas === 1 ? `its only pod is on ${on}` : `all ${replicas} pods are on ${on}`,
  ]);
  const advice = crowded.some(({ replicas }) => replicas > 1)
    ? [
        "  fix: to spread an application's pods, see kubeadm-ha/docs/configure/failover.md#spread-the-replicas",
      ]
    : [];
  return [
    "These applications are away until their pods are replaced:",
    ...indentedTable(rows),
    ...advice,
  ];
}
