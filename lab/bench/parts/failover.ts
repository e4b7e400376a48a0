import {
  leadingNode,
  loseMachine,
  type Costs,
} from "../../../tests/e2e/support/faults/deadMachine";
import type { Suite } from "../../../tests/e2e/support/suite/suite";
import { lines, type Progress } from "../../output";
import { prepareHosts } from "../../up";
import { amount, type Measurement, type PartResult } from "../report";
import { bench, place } from "../suite";

const machines = ["cp1", "cp2", "cp3"];

/** The loss of one machine. */
interface Loss extends Costs {
  /** Whether the machine had the leader of the controller managers. */
  readonly hadLeader: boolean;
}

/** A row of the table: the worst figure of the losses that count for it. */
interface Row {
  readonly what: string;
  readonly of: (loss: Loss) => number | undefined;
  readonly unit: string;
  readonly goal: number;
}

const rows: readonly Row[] = [
  { what: "DNS queries that fail", of: (loss) => loss.failedQueries, unit: "", goal: 0 },
  {
    what: "a Service with a surviving replica fails for",
    of: (loss) => (loss.hadLeader ? undefined : loss.service),
    unit: "s",
    goal: 20,
  },
  {
    what: "the same, if the controller manager's leader has died",
    of: (loss) => (loss.hadLeader ? loss.service : undefined),
    unit: "s",
    goal: 35,
  },
  {
    what: "a single replica is back after",
    of: (loss) => (loss.hadLeader ? undefined : loss.replica),
    unit: "s",
    goal: 60,
  },
  {
    what: "the same, if that leader has died",
    of: (loss) => (loss.hadLeader ? loss.replica : undefined),
    unit: "s",
    goal: 75,
  },
  {
    what: "an open connection through the ingress hangs for",
    of: (loss) => loss.ingress,
    unit: "s",
    goal: 15,
  },
];

/** What applications notice when each of three machines loses its power in turn, beside the loss of one with Kubernetes' own timers. */
export async function failover(report: Progress): Promise<PartResult> {
  const lose = async (node: string): Promise<Loss> => {
    const hadLeader = (await leadingNode(bench)) === node;
    const costs = await report.step(
      `${node} loses its power${hadLeader ? ", with the leader" : ""}`,
      () => loseMachine(bench, node),
      (done) => JSON.stringify(done),
    );
    return { ...costs, hadLeader };
  };
  const columns = new Map<string, Loss[]>();
  try {
    await bench.removeHosts();
    await report.step("three machines with flannel", () => threeMachines("flannel", "default"));
    columns.set("Kubernetes' defaults", [await lose(await followerWithDns(bench))]);
    for (const plugin of ["flannel", "cilium"] as const) {
      if (plugin === "cilium") await bench.removeHosts();
      await report.step(`the fast failover with ${plugin}`, () => threeMachines(plugin, "fast"));
      // The leader dies first, and then a follower, so that both cases occur.
      const first = await leadingNode(bench);
      const losses = [await lose(first)];
      const leader = await leadingNode(bench);
      const others = machines.filter((name) => name !== first);
      for (const node of others.toSorted((a, b) => Number(a === leader) - Number(b === leader)))
        losses.push(await lose(node));
      columns.set(`fast, ${plugin === "cilium" ? "Cilium" : plugin}`, losses);
    }
  } finally {
    await bench.removeHosts();
  }
  return resultOf(columns);
}

/** The README's cluster, with the ingress. */
async function threeMachines(
  plugin: "flannel" | "cilium",
  timers: "default" | "fast",
): Promise<void> {
  bench.writeStackFile(({ config }) => {
    const balancer = {
      hosts: [],
      onControlPlanes: true,
      port: 8443,
      virtualIp: `${place.network}.9`,
    };
    Object.assign(config["kubeadm-ha:loadBalancer"], balancer);
    for (const entry of config["kubeadm-ha:controlPlanes"]) entry["schedulable"] = true;
    Object.assign(config, {
      "kubeadm-ha:workers": [],
      "kubeadm-ha:network": { cni: { plugin } },
      "kubeadm-ha:firewall": { enabled: true },
      "kubeadm-ha:ingress": { enabled: true },
      "kubeadm-ha:failover": timers,
    });
  });
  await prepareHosts(bench.lab, {}, lines());
  await bench.pulumiUp();
}

async function followerWithDns(suite: Suite): Promise<string> {
  const leader = await leadingNode(suite);
  const pods = "-n kube-system get pods -l k8s-app=kube-dns -o jsonpath={..nodeName}";
  return (await suite.kubectl(pods)).split(" ").find((node) => node !== leader) ?? leader;
}

function resultOf(columns: ReadonlyMap<string, readonly Loss[]>): PartResult {
  const worst = ({ of }: Row, losses: readonly Loss[]): number | undefined => {
    const values = losses.flatMap((loss) => of(loss) ?? []);
    return values.length === 0 ? undefined : Math.max(...values);
  };
  const cell = (row: Row, losses: readonly Loss[]): string => {
    const value = worst(row, losses);
    if (value === undefined) return "";
    return row.unit === "" ? String(value) : amount({ value, unit: row.unit });
  };
  const grid = [
    ["what", ...columns.keys(), "goal"],
    ...rows.map((row) => [
      row.what,
      ...[...columns.values()].map((losses) => cell(row, losses)),
      `${row.goal} ${row.unit}`.trim(),
    ]),
  ];
  const [usual = [], ...fast] = columns.values();
  const ratio = (what: string, row: Row): Measurement => ({
    what,
    value: (worst(row, fast.flat()) ?? NaN) / (worst(row, usual) ?? NaN),
    unit: "×",
  });
  const [, service, , replica] = rows as [Row, Row, Row, Row];
  return {
    grid,
    measurements: [
      ratio("a Service: fast / defaults", service),
      ratio("a single replica: fast / defaults", replica),
    ],
  };
}
