// The Commands of a run as text, for the goldens of `tests/components/commands.test.ts`.
import { createHash } from "node:crypto";

import { shortName } from "../../lab/resourceNames";
import { standardInput, type Plan } from "./product";
import type { Registration } from "./registrations";

const digestOf = (text: string): string =>
  `#${createHash("sha256").update(text).digest("hex").slice(0, 10)}`;

/**
 * A Command's standard input on one line. A value that is long or has white space is a digest, and so are all values of a secret input.
 * The programs are left out, because they change with every edit of a script.
 */
function inputText(command: Registration): string {
  const isSecret = command.secretInputs.includes("stdin");
  const stdin = String(command.inputs["stdin"]);
  const { parameters, program } = standardInput(command);
  const sudo = stdin.slice(0, stdin.search(/^[A-Z0-9_]+='/m));
  const words = sudo === "" ? [] : [digestOf(sudo)];
  for (const [name, value] of Object.entries(parameters)) {
    if (name === "PROGRAM_DIGEST") words.push(`${name}=…`);
    else words.push(`${name}=${isSecret || !/^\S{0,40}$/.test(value) ? digestOf(value) : value}`);
  }
  if (program !== "") words.push("(program)");
  return `${isSecret ? "secret stdin" : "stdin"}: ${words.join(" ")}`;
}

function commandText(command: Registration): string {
  const { urn, inputs, options, dependencies } = command;
  const names = dependencies.map((dependency) => shortName(dependency.split("::").at(-1) ?? ""));
  const { connection, create, delete: remove, logging, remotePath } = inputs as any;
  const lines = [
    `on ${connection.user}@${connection.host} after: ${[...new Set(names)].sort().join(" ")}`,
  ];
  if (create !== undefined) lines.push(`create: ${create}`);
  if (remove !== undefined) lines.push(`delete: ${remove}`);
  lines.push(remotePath === undefined ? inputText(command) : `upload: ${remotePath}`);
  const chosen = Object.entries({ logging, ...options })
    .filter(([, value]) => value === true || value?.length > 0)
    .map(([name, value]) => `${name}=${String(value).replaceAll("kubeadm-ha-", "")}`);
  lines.push(`options: ${chosen.join(" ")}`);
  return `${urn}\n${lines.map((line) => `  ${line.trimEnd()}\n`).join("")}`;
}

function textsOf({ resources }: Plan): Map<string, string> {
  const onHosts = resources.filter(({ type }) => type.startsWith("command:"));
  const sorted = onHosts.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  return new Map(sorted.map((command) => [command.name, commandText(command)]));
}

/** The Commands and uploads of a run, by name. With `before`, only those that differ from that run's. */
export function commandsText(run: Plan, before?: Plan): string {
  const texts = textsOf(run);
  const former = before === undefined ? new Map<string, string>() : textsOf(before);
  const changed = [...texts].filter(([name, text]) => former.get(name) !== text);
  const deleted = [...former.keys()].filter((name) => !texts.has(name));
  return [...changed.map(([, text]) => text), ...deleted.map((name) => `deleted: ${name}\n`)].join(
    "",
  );
}
