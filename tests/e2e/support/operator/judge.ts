// The promises that hold after each run. Each function returns the findings: a sentence for each promise that is broken.
//
// - After a green run, `status` says healthy once the faults are over, the running components have the file's settings, each turn has
//   ended, and no node is cordoned.
// - After a refused run, no step has run.
// - After a failed run, the printed fix or the previous file leads to a green run, and a fix that is followed does not appear again.
// - After an interrupted run, the same or the previous file leads to a green run.
// - In every run, only what the plan has named restarts, and the API is never unavailable for ten seconds unless the plan or a fault says
//   so. No acknowledged write is lost, except those that a restore undoes.
import type { Action, Plan } from "../../../../components/plan/plan";
import type { Service } from "../../../../components/steps/definition";
import type { Outage } from "../applications/podHistory";
import { acknowledged, longestGap, type Write } from "../writes/writes";
import type { Look, Objects } from "./look";
import { outcomeOf, stepsOf, type Run } from "./run";
import { settings } from "./settings";
import { badSettings, interruptible, withRole, type Wish } from "./wish";

/** Whether the outcome agrees with the plan. */
export function judgeOutcome(run: Run, wish: Wish): readonly string[] {
  const [outcome, steps] = [outcomeOf(run), stepsOf(run)];
  const refuses = outcome === "refused" || (run.plan?.refusals.length ?? 0) > 0;
  const findings: string[] = [];
  if (refuses && outcome === "green") findings.push("the plan refuses, but the run is green");
  if (refuses && steps.length > 0) findings.push(`refused, but steps ran: ${steps.join(", ")}`);
  if (outcome === "refused" && !run.output.includes("nothing was changed")) {
    findings.push('the refusal does not say "nothing was changed"');
  }
  if (run.plan === undefined && !refuses) findings.push("the run has written no plan");
  if (outcome === "green") {
    findings.push(...badSettings(wish).map((name) => `green with a bad value of ${name}`));
    const open = steps.filter(
      (step) => step.startsWith("begin-") && !steps.includes(step.replace("begin", "end")),
    );
    findings.push(...open.map((step) => `green, but the turn of ${step} has not ended`));
  }
  return findings;
}

/** What a run has restarted, and what it was allowed to. */
export interface Restarts {
  readonly before: Look;
  readonly after: Look;
  /** The hosts that were members all the time, and that no fault has hit. */
  readonly hosts: readonly { readonly name: string; readonly at: number }[];
  /** The actions that may have run. */
  readonly actions: readonly Action[];
  /** Whether they have all run, so that their restarts must have happened. */
  readonly isGreen: boolean;
  /** The actions of a killed run, whose steps go on. */
  readonly lingering: readonly Action[];
  /** Whether a control plane has failed, joined or left, which may cost a leader its lease. */
  readonly etcdWasShaken: boolean;
  /** Whether a fault has taken etcd's majority, so that probes end containers. */
  readonly majorityWasLost: boolean;
}

/** Whether what has restarted is what the plan has named. */
export function judgeRestarts(seen: Restarts): readonly string[] {
  const { before, after, hosts, actions, lingering } = seen;
  const key = ({ host, service }: { host: string; service: Service }): string =>
    `${service} on ${host}`;
  const named = new Set(
    [...actions, ...lingering].flatMap((one) => [...one.restarts, ...one.mayRestart]).map(key),
  );
  const restarted = hosts.flatMap(({ name: host, at }) =>
    Object.entries(before[at]?.lives ?? {}).flatMap(([name, was]) => {
      const service = name as Service;
      const is = after[at]?.lives[service];
      if (is?.id === was.id) return [];
      // A container that has ended may still wait for its next start.
      const samePod = was.pod !== undefined && (is === undefined || is.pod === was.pod);
      return [{ host, service, samePod, isRunning: is !== undefined }];
    }),
  );
  const leasesMayEnd =
    seen.etcdWasShaken ||
    restarted.some(({ service }) => service === "etcd" || service === "kube-apiserver");
  const hasLease = (service: Service): boolean =>
    service === "kube-controller-manager" || service === "kube-scheduler";
  const unnamed = restarted
    .filter((one) => !named.has(key(one)))
    .filter((one) => !(one.samePod && seen.majorityWasLost))
    .filter((one) => !(one.samePod && leasesMayEnd && hasLease(one.service)))
    .map((one) => {
      const how = !one.isRunning ? "has ended" : `has restarted${one.samePod ? " in its pod" : ""}`;
      return `${key(one)} ${how}, which the plan does not name`;
    });
  const missed = (seen.isGreen ? actions : [])
    .flatMap(({ restarts }) => restarts)
    .filter(({ host, service }) => {
      const at = hosts.find(({ name }) => name === host)?.at;
      return at !== undefined && before[at]?.lives[service]?.id === after[at]?.lives[service]?.id;
    })
    .map((one) => `${key(one)} has not restarted, although the plan says so`);
  return [...unnamed, ...new Set(missed)];
}

/**
 * Whether the cluster has the file's members, and runs with its settings.
 *
 * @param excused the addresses of hosts that are down, or whose Node the operator has deleted.
 */
export function judgeSettings(
  wish: Wish,
  look: Look,
  objects: Objects,
  excused: readonly number[],
): readonly string[] {
  const findings = Object.keys(objects.nodes)
    .filter((name) => !wish.members.some((one) => one.name === name))
    .map((name) => `the Node ${name} exists, but the file does not have it`);
  const compare = (what: string, is: string | undefined, wanted: string | undefined): void => {
    if (is !== wanted) findings.push(`${what} is ${is ?? "unset"} instead of ${wanted ?? "unset"}`);
  };
  const members = wish.members.filter(
    (one) => one.maintenance !== true && !excused.includes(one.at),
  );
  for (const { name, rack } of members) {
    const node = objects.nodes[name];
    if (node === undefined) findings.push(`${name} has no Node`);
    else compare(`the label of ${name}`, node.rack, rack);
    if (node?.isInTurn === true) findings.push(`${name} is still cordoned, or in a turn`);
  }
  for (const [setting, { seen }] of Object.entries(settings)) {
    if (seen === undefined) continue;
    const wanted = wish.settings[setting] ?? seen.unset;
    if (seen.on === "cluster") {
      compare(setting, seen.read({ objects, name: "", values: {} }), wanted);
      continue;
    }
    for (const { name, at, role } of members) {
      if (seen.on === "controlPlanes" && role !== "controlPlane") continue;
      const values = look[at]?.values ?? {};
      compare(`${setting} on ${name}`, seen.read({ objects, name, values }), wanted);
    }
  }
  return findings;
}

/** The seconds without a write from which the API counts as away, as in the other scenarios. */
const gapLimit = 10;

/** Whether a plan announces that the API will be away. */
export function takesApiAway(plan: Plan | undefined): boolean {
  return plan?.refusals.length === 0 && plan.actions.some(({ apiAway }) => apiAway);
}

/** Whether the API was there in a period. Times are milliseconds since 1970. */
export function judgeGap(writes: readonly Write[], from: number, to: number): readonly string[] {
  const { seconds, since } = longestGap(writes, { from, to });
  if (seconds < gapLimit) return [];
  const time = new Date(since).toISOString().slice(11, 19);
  return [`the API was away for ${seconds.toFixed(0)} s from ${time} UTC, unannounced`];
}

/**
 * Whether each application has kept a Ready pod in a period without a fault and without a restore. A run that stops first causes no outage.
 *
 * The cluster has three applications with two replicas each (../applications/inhabitants.ts): a slow StatefulSet, a Deployment without a
 * budget, and a webhook that fails closed. An outage that a run has announced is only a note if the stack file has a single node for pods.
 *
 * @param outages with the applications as `namespace/name`.
 * @param files the stack files of the period.
 * @param output what the product has printed in it.
 */
export function judgeOutages(
  outages: readonly Outage[],
  files: readonly Wish[],
  output: string,
): { readonly findings: readonly string[]; readonly notes: readonly string[] } {
  const allowed = files.flatMap(interruptible);
  // The operator's control planes take no pods without tolerations, and a file with a single node for pods only gets a notice.
  const isAlone = files.some((file) => withRole(file, "worker").length <= 1);
  const isAnnounced = ({ application }: Outage): boolean =>
    isAlone && output.includes(` ${application} pauses`);
  const text = ({ application, from, until }: Outage): string => {
    const span = until === undefined ? "" : ` for ${((until - from) / 1000).toFixed(1)} s`;
    return `${application} had no Ready pod${span} from ${new Date(from).toISOString().slice(11, 19)} UTC`;
  };
  const unasked = outages.filter(({ application }) => !allowed.includes(application));
  return {
    findings: unasked.filter((one) => !isAnnounced(one)).map(text),
    notes: unasked.filter(isAnnounced).map((one) => `${text(one)}, after a notice`),
  };
}

/** A restore that a run may have made. Times are milliseconds since 1970. */
export interface Rewind {
  /** Writes that had ended before this time are in the restored data. */
  readonly keepsUntil: number;
  /** After a green restore of a snapshot, the writes of this period must be gone. */
  readonly undoes?: readonly [from: number, to: number];
}

/** Writes that are under way together may reach etcd in any order; milliseconds. */
const overlap = 2000;

/**
 * Whether all acknowledged writes are stored. A restore may lose one unbroken series of them.
 *
 * @param writes without those that earlier calls have found missing.
 */
export function judgeWrites(
  writes: readonly Write[],
  stored: ReadonlySet<string>,
  rewind: Rewind | undefined,
): { readonly findings: readonly string[]; readonly missing: readonly string[] } {
  const all = writes.filter(acknowledged);
  const missing = all.filter(({ key }) => !stored.has(key));
  const kept = all.filter(({ key }) => stored.has(key));
  const undone = missing.filter(({ end }) => rewind !== undefined && end >= rewind.keepsUntil);
  const begin = undone[0]?.end ?? Infinity;
  const resumed = kept.find(({ start }) => start > begin + overlap)?.end ?? Infinity;
  const excused = new Set(undone.filter(({ start }) => start <= resumed));
  const lost = missing.filter((write) => !excused.has(write));
  const [from, to] = rewind?.undoes ?? [0, 0];
  const survivors = kept.filter(({ start, end }) => start > from && end < to);
  const some = (list: readonly Write[], what: string): string[] =>
    list.slice(0, 1).map(({ key }) => `${list.length} ${what}, first ${key}`);
  return {
    findings: [
      ...some(lost, "acknowledged writes are lost"),
      ...some(survivors, "writes from after the snapshot have survived the restore"),
    ],
    missing: missing.map(({ key }) => key),
  };
}
