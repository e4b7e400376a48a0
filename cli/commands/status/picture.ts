// Draws the text that `kubeadm-ha status` shows in a terminal.
import { holderText } from "../../../components/lock/holder";
import { formatList } from "../../../components/plan/words";
import { hasSkippedChecks } from "../../../components/programs/warnings";
import { behindLines } from "../../shared/health/behind";
import { isUp, namesOf, type Part, type PartState } from "../../shared/health/cluster";
import { runbookOf } from "../../shared/health/clusterProblems";
import { findingLines } from "../../shared/health/diagnosis";
import { slowDiskLine } from "../../shared/health/diskProblems";
import { expiringLines, plainIngressLines } from "../../shared/health/ingressCertificates";
import { keyReplacementLines } from "../../shared/health/keyReplacement";
import { stoodDownLines } from "../../shared/health/memberProblems";
import { pastEventLine } from "../../shared/health/pastEvents";
import { portLines } from "../../shared/health/ports";
import type { SmokeTestResult } from "../../shared/health/probe";
import type { Status } from "../../shared/health/status";
import type { Waiting } from "../../shared/health/waiting";
import { duration } from "../../shared/terminal/duration";
import { sizeText } from "../../shared/terminal/sizeText";

/** Gives a text a color. */
export type Paint = (color: "green" | "yellow" | "red" | "dim", text: string) => string;

const colors = { healthy: "green", degraded: "yellow", unavailable: "red" } as const;

/**
 * Formats a status as text: a title, the cluster's layers, rows of further information, the problems, their causes, and the next step.
 * A row without text is left out.
 */
export function picture(status: Status, now: Date, paint: Paint): string {
  const { newestBackup, certificatesExpire, newerPatch, probe, unchecked } = status;
  const millisecondsUntil = (time: string): number => Date.parse(time) - now.getTime();
  const validity = (left: number): string => (left > 0 ? `valid for ${duration(left)}` : "expired");
  const title = paint(colors[status.state], `${status.name} is ${status.state}`);
  const yellow = (text: string): string => paint("yellow", text);
  const lines = [`${title}  ${status.endpoint}`, "", ...layersOf(status, paint)];
  const addRow = (label: string, texts: readonly string[]): void => {
    lines.push(...row(label, texts));
  };
  addRow("ports", portLines(status.ports ?? []));
  const { otherWorkers, singlePoints } = status;
  if (otherWorkers)
    addRow("other workers", [`${formatList(otherWorkers, 10)}: not in the stack file`]);
  if (singlePoints) addRow("no spare", [`the API fails without ${singlePoints.join(" or ")}`]);
  addRow("gone", stoodDownLines(status.goneHosts ?? []).map(yellow));
  if (status.operation) addRow("under way", [yellow(holderText(status.operation))]);
  addRow("behind", behindLines(status.behind ?? []));
  if (newestBackup !== null)
    addRow("backup", [`${duration(-millisecondsUntil(newestBackup))} ago`]);
  if (certificatesExpire !== null)
    addRow("certificates", [validity(millisecondsUntil(certificatesExpire))]);
  if (status.keyReplacement) addRow("keys", keyReplacementLines(status.keyReplacement));
  if (newerPatch !== null) addRow("upgrade", [`Kubernetes ${newerPatch} is available`]);
  addRow("slow disk", (status.slowDisks ?? []).map(slowDiskLine).map(yellow));
  const pastEvents = (status.pastEvents ?? []).map((event) => pastEventLine(event, now));
  addRow("last hour", pastEvents.map(yellow));
  const expiring = expiringLines(status.expiringCertificates ?? [], now.getTime());
  addRow("ingress", [...expiring, ...plainIngressLines(status.plainIngresses ?? [])].map(yellow));
  addRow("version", status.warnings?.map(({ problem }) => yellow(problem)) ?? []);
  if (status.waiting) addRow("maintenance", waitingLines(status.waiting, paint));
  if (probe !== null) addRow("probe", smokeTestLines(probe, paint));
  if (unchecked.length > 0) addRow("not checked", [yellow(unchecked.join(", "))]);
  lines.push(...problemSection(status, paint), ...causeSection(status, paint));
  if (status.next) lines.push("", status.next.advice, `  ${status.next.command}`);
  return `${lines.join("\n")}\n`;
}

/** Returns the result of `--probe`, and its warnings. */
function smokeTestLines({ host, failure, warnings }: SmokeTestResult, paint: Paint): string[] {
  const passed = `passed ${hasSkippedChecks(warnings) ? "only in part " : ""}on ${host}`;
  const result = failure === null ? passed : paint("red", `failed on ${host}`);
  return [result, ...warnings.flatMap((text) => `warning: ${text}`.split("\n"))];
}

/**
 * Draws the layers in the order in which a request passes them: load balancers, control plane nodes, etcd, and workers. Each layer has one
 * line for all parts that work, and one line for each other state.
 */
function layersOf({ loadBalancers, apiServers, etcd, nodes }: Status, paint: Paint): string[] {
  const isControlPlane = ({ name }: Part): boolean =>
    apiServers.some((server) => server.name === name);
  const workers = nodes.filter((node) => !isControlPlane(node));
  const layerLines = <P extends Part>(
    label: string,
    parts: readonly P[],
    wordForDown: string,
    describeWorkingParts: (up: readonly P[]) => string,
  ): string[] => {
    const lineForState = (state: ShownState, word: string, color: "red" | "dim"): string => {
      const inState = parts.filter((part) => shownStateOf(part) === state);
      return inState.length === 0 ? "" : paint(color, `${namesOf(inState)}: ${word}`);
    };
    const up = parts.filter(({ state }) => state === "up");
    return row(label, [
      up.length === 0 ? "" : describeWorkingParts(up),
      lineForState("leaderless", "running without a leader", "red"),
      lineForState("down", wordForDown, "red"),
      lineForState("unknown", "unknown", "red"),
      lineForState("maintenance", "in maintenance", "dim"),
    ]);
  };
  return [
    ...layerLines("load balancers", loadBalancers, "down", (up) => {
      const noted = up.map((balancer) => withNote(balancer, balancer.hasVirtualIp, "virtual IP"));
      return `${namesOf(noted)}: up`;
    }),
    ...layerLines("control planes", apiServers, "not ready", (up) => {
      const readyNodes = nodes.filter(({ name }) => up.some((server) => server.name === name));
      return `${namesOf(up)}: ready${versionSuffix(readyNodes)}`;
    }),
    // The list of members is only empty if the user manages etcd.
    ...(etcd.length === 0 ? row("etcd", [existingEtcdLine(apiServers.filter(isUp))]) : []),
    ...layerLines("etcd", etcd, "down", (up) => {
      const used = sizeText(Math.max(...up.map(({ bytes = 0 }) => bytes)));
      const quota = up.find(({ quotaBytes }) => quotaBytes !== undefined)?.quotaBytes;
      const noted = up.map((member) => withNote(member, member.leader, "leader"));
      const ofQuota = quota === undefined ? "" : ` of ${sizeText(quota)}`;
      return `${namesOf(noted)}: ${used}${ofQuota}${versionSuffix(up)}`;
    }),
    ...layerLines(
      "workers",
      workers,
      "not Ready",
      (up) => `${up.length} of ${workers.length} Ready${versionSuffix(up)}`,
    ),
  ];
}

type ShownState = PartState | "leaderless";

function shownStateOf(part: Part): ShownState {
  return "leaderless" in part ? "leaderless" : part.state;
}

/** Lists the updates, restarts and reboots that wait for `kubeadm-ha maintenance`. Hosts with the same tasks share a line. */
function waitingLines({ hosts, unchecked }: Waiting, paint: Paint): string[] {
  const tasksByHost = hosts.map(({ name, updates, restarts, reboot }) => {
    const parts = [
      updates.length > 0 && `update ${updates.join(", ")}`,
      restarts.length > 0 && `restart ${restarts.join(", ")}`,
      reboot && "reboot",
    ];
    return { name, text: parts.filter(Boolean).join("; ") };
  });
  const lines = [...new Set(tasksByHost.map(({ text }) => text))]
    .filter((text) => text !== "")
    .map((text) => `${namesOf(tasksByHost.filter((host) => host.text === text))}: ${text}`);
  return [
    ...lines,
    lines.length === 0 ? "" : paint("yellow", "this waits for `kubeadm-ha maintenance`"),
    unchecked.length === 0
      ? ""
      : paint("dim", `${namesOf(unchecked.map((name) => ({ name })))}: not checked for updates`),
  ];
}

/** Describes an etcd that the user manages. Its only sign of health is a ready API server, which needs etcd to be ready. */
function existingEtcdLine(ready: readonly Part[]): string {
  const serves = ready.length === 0 ? "" : `serves ${namesOf(ready)}; `;
  return `${serves}its members and backups are yours, and not checked`;
}

/** Puts a label in front of the first line, and aligns the other lines. Empty lines are left out. */
function row(label: string, texts: readonly string[]): string[] {
  const lines = texts.filter((text) => text !== "");
  return lines.map((text, i) => `  ${(i === 0 ? label : "").padEnd(14)}  ${text}`);
}

/** Lists the problems. Problems of one kind have the same `name`, and their general fix and their runbook follow the last of them. */
function problemSection({ problems, causes }: Status, paint: Paint): string[] {
  const lines = [...Map.groupBy(problems, ({ name }) => name)].flatMap(([name, ofName]) => {
    // The causes come first, and have advice of their own, which a general fix could contradict.
    const general = causes ? undefined : ofName.find(({ text, fix }) => !text.endsWith(fix));
    return [
      ...ofName.map(({ text }) => `  ${paint("red", name)}  ${text.replaceAll("\n", "\n  ")}`),
      ...(general ? [`    fix: ${general.fix}`] : []),
      `    ${runbookOf(name)}`,
    ];
  });
  return lines.length === 0 ? [] : ["", ...lines];
}

/** Lists the cause on each host with the host's error. */
function causeSection({ causes = [] }: Status, paint: Paint): string[] {
  if (causes.length === 0) return [];
  const lines = ["", "Causes:"];
  for (const cause of causes) {
    const [text = "", ...error] = findingLines(cause.host, cause);
    lines.push(`  ${paint("red", text)}`, ...error);
    if (cause.fix !== null) lines.push(`    fix: ${cause.fix}`);
  }
  return lines;
}

/** Returns the part under a name such as `lb1 (virtual IP)` if the note applies, and otherwise under its plain name. */
function withNote({ name }: Part, applies: boolean, note: string): { readonly name: string } {
  return { name: applies ? `${name} (${note})` : name };
}

/** Returns a text such as `, 1.35.2 and 1.36.0`. Versions only differ during an upgrade, or while a pool of workers is held back. */
function versionSuffix(parts: readonly { readonly version?: string | undefined }[]): string {
  const all = new Set(parts.flatMap(({ version }) => version ?? []));
  return all.size === 0 ? "" : `, ${[...all].sort().join(" and ")}`;
}
