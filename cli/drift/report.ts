import type { Drift, HostDrift } from "./findDrift";
import type { Difference } from "./hostAnswer";

/** Colors a text, where the output is a terminal. */
export type Paint = (color: "red" | "green" | "yellow", text: string) => string;

/** The result for people: each host that is not clean, a summary, and the repair. */
export function report({ hosts, repair }: Drift, paint: Paint): string {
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
  const paragraphs = [
    ...hosts.filter(({ state }) => state !== "clean").map((host) => aboutHost(host, paint)),
    summary.join(", "),
    ...(repair === null ? [] : [`To repair it, run:\n  ${repair}`]),
  ];
  return `${paragraphs.join("\n\n")}\n`;
}

function aboutHost({ name, state, reason, differences }: HostDrift, paint: Paint): string {
  const label = state === "skipped" ? "skipped" : "not checked";
  const lines = [
    ...(reason === undefined ? [] : [`${paint("yellow", label)}: ${printable(reason)}`]),
    ...differences.flatMap(({ diff, note, ...difference }) => [
      sentence(difference),
      ...(diff === undefined ? [] : [indented(colored(printable(diff.trimEnd()), paint))]),
      ...(note === undefined ? [] : [`  ${paint("yellow", "note")}: ${note}`]),
    ]),
  ];
  return `${name}\n${indented(lines.join("\n"))}`;
}

function sentence({ kind, name, expected, found }: Difference): string {
  switch (kind) {
    case "file":
    case "credential":
      return `${name} ${found === "missing" ? "is missing" : "differs"}`;
    case "mode":
      return `${name} has the mode and owner ${found}, not ${expected}`;
    case "package":
      return `package ${name} is ${found === "missing" ? found : `${found}, not ${expected}`}`;
    case "hold":
      return `package ${name} is not on hold`;
    case "module":
      return `kernel module ${name} is not loaded`;
    case "nftables":
      return `nftables has no table ${name}`;
    case "drop-in":
      return printable(found);
    case "swap":
      return "swap is on";
    case "sysctl":
    case "unit":
      return `${kind} ${name} is ${found}, not ${expected}`;
  }
}

function colored(diff: string, paint: Paint): string {
  return diff.replace(/^[-+].*/gm, (line) => paint(line.startsWith("-") ? "red" : "green", line));
}

/** A host's file must not control the terminal. */
function printable(text: string): string {
  return text.replace(
    /(?![\t\n])\p{Cc}/gu,
    (one) => `\\x${one.charCodeAt(0).toString(16).padStart(2, "0")}`,
  );
}

function indented(text: string): string {
  return text.replace(/^/gm, "  ");
}
