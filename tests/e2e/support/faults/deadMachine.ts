// A machine loses its power while `kubeadm-ha drill node` watches, and what the node controller has made of a cluster's nodes.
import { attempt, type Result, type RunOptions } from "../../../../lab/process";
import { clusterStatus, productCommand } from "../../../../lab/pulumi";
import { eventually } from "../eventually";
import type { Suite } from "../suite/suite";
import { powerOff, powerOn } from "./machines";

/** The table of the drill. Times are seconds; `ingress` is NaN in a cluster without one. */
export interface Costs {
  readonly failedQueries: number;
  readonly queries: number;
  readonly service: number;
  readonly replica: number;
  readonly ingress: number;
  readonly api: number;
}

/** Runs a command of `kubeadm-ha`, and accepts any exit status. */
export async function runCommand(
  { lab }: Suite,
  [command = "", ...words]: readonly string[],
  more: Pick<RunOptions, "onLine"> = {},
): Promise<Result> {
  const { program, args, options } = await productCommand(lab, command, words);
  return attempt(program, args, { ...options, ...more, timeout: 1200 });
}

/** Runs a drill in a cluster that has settled. A backup on a host refuses it for a moment. @returns its output. @throws if it fails. */
export async function passDrill(
  suite: Suite,
  words: readonly string[],
  more: Pick<RunOptions, "onLine"> = {},
): Promise<string> {
  await clusterStatus(suite.lab, ["--wait", "10m"]);
  const { code, stdout, stderr } = await eventually(120, async () => {
    const result = await runCommand(suite, ["drill", ...words, "--yes"], more);
    if (result.stderr.includes("is under way")) throw new Error(result.stderr);
    return result;
  });
  if (code !== 0) throw new Error(`drill ${words.join(" ")} has failed:\n${stdout}${stderr}`);
  return stdout;
}

/** Reads the table that the drill has printed. */
export function costsIn(printed: string): Costs {
  const number = (pattern: RegExp): number => Number(pattern.exec(printed)?.[1]);
  return {
    failedQueries: number(/(\d+) of \d+ failed/),
    queries: number(/\d+ of (\d+) failed/),
    service: number(/failed at times for ([\d.]+) s/),
    replica: number(/was back after ([\d.]+) s/),
    ingress: number(/hung for at most ([\d.]+) s/),
    api: number(/^downtime: ([\d.]+) s/m),
  };
}

/**
 * Cuts a machine's power as soon as the drill has taken it off the network, and starts the machine when the drill has its table.
 *
 * @param whileDead runs before the machine starts.
 */
export async function loseMachine(
  suite: Suite,
  node: string,
  whileDead: () => Promise<void> = () => Promise.resolve(),
): Promise<Costs> {
  let work: Promise<unknown> = Promise.resolve();
  const failures: unknown[] = [];
  const next = (step: () => Promise<unknown>): void => {
    work = work.then(step).catch((error: unknown) => failures.push(error));
  };
  const onLine = (line: string): void => {
    if (line.endsWith("the fault has begun")) next(() => powerOff(suite, node));
    if (!line.includes("an open connection")) return;
    next(whileDead);
    next(() => powerOn(suite, node));
  };
  const printed = await passDrill(suite, ["node", node], { onLine }).finally(() => work);
  if (failures.length > 0) throw failures[0];
  return costsIn(printed);
}

/** The node whose controller manager is the leader. */
export async function leadingNode(suite: Suite): Promise<string> {
  const lease = "-n kube-system get lease kube-controller-manager";
  return (await suite.kubectl(`${lease} -o jsonpath={.spec.holderIdentity}`)).split("_")[0] ?? "";
}

interface ClusterEvent {
  readonly reason: string;
  readonly message: string;
  readonly lastTimestamp: string;
  readonly source: { readonly component?: string };
  readonly involvedObject: { readonly kind: string; readonly name: string };
}

/** The nodes that the node controller has taken for not Ready since a time, and the pods that a taint has evicted. */
export async function alarmsSince(
  suite: Suite,
  since: number,
): Promise<{ notReady: string[]; evicted: string[] }> {
  const names = async (
    reason: string,
    counts: (event: ClusterEvent) => boolean,
  ): Promise<string[]> => {
    const list = `get events -A --field-selector reason=${reason} -o json`;
    const { items } = JSON.parse(await eventually(60, () => suite.kubectl(list))) as {
      items: ClusterEvent[];
    };
    const events = items.filter(
      (event) => Date.parse(event.lastTimestamp) >= since && counts(event),
    );
    return [...new Set(events.map(({ involvedObject }) => involvedObject.name))].sort();
  };
  return {
    notReady: await names(
      "NodeNotReady",
      ({ source, involvedObject }) =>
        source.component === "node-controller" && involvedObject.kind === "Node",
    ),
    evicted: await names("TaintManagerEviction", ({ message }) => message.startsWith("Marking")),
  };
}
