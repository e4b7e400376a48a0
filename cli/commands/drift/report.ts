// The text that `kubeadm-ha drift` prints in a terminal.
import { withPrintableTexts } from "../../../components/text/printable";
import { differenceText } from "../../shared/drift/hostAnswer";
import type { Drift, HostDrift } from "./findDrift";
import type { NamedObject, ObjectDrift } from "./objectDrift";

/** Colors a text, where the output is a terminal. */
export type Paint = (color: "red" | "green" | "yellow", text: string) => string;

/** Formats each host and each object that is not clean, then a summary, and then the commands for the repair. */
export function driftReport(drift: Drift, paint: Paint): string {
  // The texts come from hosts, so their control characters are escaped before the colors are added.
  const { hosts, objects, commands } = withPrintableTexts(drift);
  const count = (wanted: (host: HostDrift) => boolean): number => hosts.filter(wanted).length;
  const counts = [
    [count(({ differences }) => differences.length > 0), "with drift"],
    [count(({ state }) => state === "clean"), "without drift"],
    [count(({ state }) => state === "incomplete"), "not fully checked"],
    [count(({ state }) => state === "skipped"), "skipped"],
  ] as const;
  const summary = counts
    .filter(([number]) => number > 0)
    .map(([number, what]) => `${number} ${number === 1 ? "host" : "hosts"} ${what}`);
  const paragraphs = hosts
    .filter(({ state }) => state !== "clean")
    .map((host) => aboutHost(host, paint));
  const summaryLines = [summary.join(", ")];
  if (objects !== null) {
    paragraphs.push(...aboutObjects(objects, paint));
    summaryLines.push(...objectSummary(objects));
  }
  paragraphs.push(summaryLines.join("\n"));
  if (commands !== undefined)
    paragraphs.push(`To repair it, run:\n${indented(commands.join("\n"))}`);
  return `${paragraphs.join("\n\n")}\n`;
}

/** Returns the paragraph about one host. Only a skipped or incomplete host has a `reason`. */
function aboutHost({ name, state, reason, differences }: HostDrift, paint: Paint): string {
  const label = state === "skipped" ? "skipped" : "not checked";
  const lines = reason === undefined ? [] : [`${paint("yellow", label)}: ${reason}`];
  for (const { diff, note, ...difference } of differences) {
    lines.push(differenceText(difference));
    if (diff !== undefined) lines.push(indented(colored(diff.trimEnd(), paint)));
    if (note !== undefined) lines.push(`  ${paint("yellow", "note")}: ${note}`);
  }
  return `${name}\n${indented(lines.join("\n"))}`;
}

/** Returns the paragraph about the cluster's objects, or none if there is nothing to say. */
function aboutObjects(
  { state, reason, differences, ignored }: ObjectDrift,
  paint: Paint,
): string[] {
  const label = state === "skipped" ? "skipped" : "not checked";
  // A title names the object and the manifest that has it, such as "Deployment/shop/web of the add-on shop".
  const title = ({ name, owner, addon }: NamedObject): string => {
    const ownerText = owner === "pod-network" ? "the pod network" : owner;
    return `${name} of ${addon === undefined ? ownerText : `the add-on ${addon}`}`;
  };
  const fieldLines = (fields: readonly string[]): string[] => fields.map((field) => `  ${field}`);
  const lines = [
    ...(reason === undefined ? [] : [`${paint("yellow", label)}: ${reason}`]),
    ...differences.flatMap(({ found, fields, note, ...object }) => [
      `${title(object)} ${found === "missing" ? "is missing" : "differs"}`,
      ...fieldLines(fields),
      ...(note === undefined ? [] : [`  ${paint("yellow", "note")}: ${note}`]),
    ]),
    ...ignored.flatMap(({ fields, managers, ...object }) => [
      `not counted as drift: ${title(object)} has fields that ${managers.join(", ")} has set`,
      ...fieldLines(fields),
    ]),
  ];
  return lines.length === 0 ? [] : [`objects in the cluster\n${indented(lines.join("\n"))}`];
}

/** Returns a line that counts the objects, or none if the stack has applied no object. */
function objectSummary({ state, compared, differences }: ObjectDrift): string[] {
  const counts = [
    [differences.length, "with drift"],
    [compared - differences.length, "without drift"],
  ] as const;
  const parts = [
    ...counts
      .filter(([number]) => number > 0)
      .map(([number, what]) => `${number} ${number === 1 ? "object" : "objects"} ${what}`),
    ...(state === "incomplete" ? [`${compared > 0 ? "other " : ""}objects not checked`] : []),
  ];
  return parts.length === 0 ? [] : [parts.join(", ")];
}

function colored(diff: string, paint: Paint): string {
  return diff.replace(/^[-+].*/gm, (line) => paint(line.startsWith("-") ? "red" : "green", line));
}

function indented(text: string): string {
  return text.replace(/^/gm, "  ");
}
