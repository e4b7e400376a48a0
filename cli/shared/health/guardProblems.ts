// A guard is our service on a host that keeps requests away from an etcd member, an API server or a node that hangs: it "takes the server
// out" (docs/develop/design.md#the-guards). `kubeadm-ha status` reports such servers, and the guards that do not run.
import { factsOf, isTooSlow, isUp, namesOf, type Cluster, type Part } from "./cluster";
import type { Answers, Guard, TakenOutReason } from "./facts";
import { hardwareFixFor } from "./hardwareCauses";
import { hostMessage, type Message, type Observations } from "./observations";

/** Why a guard has taken a server out, in words. The reason `held` is no fault, and has no text: a command keeps that server out. */
export const takenOutReasons: Readonly<Record<Exclude<TakenOutReason, "held">, string>> = {
  unreachable: "it accepts no connection",
  silent: "it does not answer in time",
  unhealthy: "it answers that it cannot work",
  "no-etcd": "it reaches no healthy etcd member",
};

const stoppedGuardTexts: Readonly<Record<Guard, string>> = {
  etcd: "the guard of the etcd members does not run, so one that hangs would still get requests",
  api: "the guard of the API servers does not run, so one that hangs would still get requests",
  nodes: "the guard of the nodes does not run, so the connections to a dead node would hang",
};

/** A server that at least one guard has taken out because of a fault. */
export interface ServerOut {
  readonly kind: "etcd member" | "API server";
  readonly server: Part;
  /** Each host whose guard has taken the server out, and why. */
  readonly reports: readonly {
    readonly name: string;
    readonly reason: keyof typeof takenOutReasons;
  }[];
}

/** Returns each server of the stack that is out, once. A server that has left the stack is ignored, even if a guard still names it. */
export function serversOutIn(answers: Answers, cluster: Cluster): readonly ServerOut[] {
  const allReports = [...answers.keys()].flatMap((name) =>
    (factsOf(answers, name).takenOut ?? []).flatMap(({ guard, server, reason }) => {
      if (reason === "held") return [];
      // The guard "etcd" runs on each control plane node, and takes out etcd members. The exception is the reason "no-etcd": then the guard
      // has taken out its own node's API server.
      const kind = guard === "etcd" && reason !== "no-etcd" ? "etcd member" : "API server";
      return [{ name, kind, server, reason }];
    }),
  );
  const serversOutAmong = (kind: ServerOut["kind"], servers: readonly Part[]): ServerOut[] =>
    servers.flatMap((server) => {
      const reports = allReports.filter(
        (report) => report.kind === kind && report.server === server.name,
      );
      // An API server that is out with "no-etcd" resets all connections, so other guards see it fail too. Their reports are dropped.
      const selfReports = reports.filter(({ reason }) => reason === "no-etcd");
      return reports.length === 0
        ? []
        : [{ kind, server, reports: selfReports.length > 0 ? selfReports : reports }];
    });
  return [
    ...serversOutAmong("API server", cluster.apiServers),
    ...serversOutAmong("etcd member", cluster.etcd),
  ];
}

/** Returns a suffix for the message about a server that is down: who has taken it out, and why. The suffix is empty if nobody has. */
export function takenOutNote({ answers, cluster }: Observations, part: Part): string {
  const out = serversOutIn(answers, cluster).find(({ server }) => server === part);
  return out === undefined ? "" : `; it is taken out ${byWhom(out)}`;
}

/** Returns the messages of ServerTakenOut. Other problems already name a server that is down, or whose host does not answer. */
export function serversTakenOut(seen: Observations): readonly Message[] {
  return serversOutIn(seen.answers, seen.cluster)
    .filter(({ server }) => isUp(server) || isTooSlow(server))
    .map((out) => ({
      problem: `the ${out.kind} on ${out.server.name} is taken out ${byWhom(out)}`,
      fix: hardwareFixFor(seen, out.server.name) ?? fixFor(out),
    }));
}

/** Returns the messages of the problem GuardDown. */
export function stoppedGuards({ answers }: Observations): readonly Message[] {
  return [...answers.keys()].flatMap((name) =>
    (factsOf(answers, name).stoppedGuards ?? []).map((guard) =>
      hostMessage(name, stoppedGuardTexts[guard], `run \`kubeadm-ha repair ${name}\``),
    ),
  );
}

/** Returns a text such as "by cp1, cp2, because it does not answer in time". The health check of an etcd member asks for a leader. */
function byWhom({ kind, reports }: ServerOut): string {
  const reasons = Map.groupBy(reports, ({ reason }) =>
    kind === "etcd member" && reason === "unhealthy" ? "it has no leader" : takenOutReasons[reason],
  );
  return [...reasons].map(([why, hosts]) => `by ${namesOf(hosts)}, because ${why}`).join(", and ");
}

function fixFor({ kind, server, reports }: ServerOut): string {
  const { name } = server;
  const hasReason = (wanted: TakenOutReason): boolean =>
    reports.some(({ reason }) => reason === wanted);
  if (hasReason("no-etcd"))
    return `check the routes and firewalls from ${name} to the etcd members, for the port 2379`;
  if (!isUp(server) || hasReason("unhealthy")) return `run \`kubeadm-ha repair ${name}\``;
  // The server answers on its own host, so the packets are lost on the way. One report points to a route, several to the server's host.
  const port = kind === "etcd member" ? 2379 : 6443;
  return reports.length === 1
    ? `check the route and the firewalls between ${namesOf(reports)} and ${name}, for the port ${port}`
    : `check the address, the routes and the firewall of ${name}, for the port ${port}`;
}
