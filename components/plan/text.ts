// A plan as plain text and as Markdown. The commands use it too, so it loads nothing of Pulumi.
import { objectionText, type Objection } from "../../config/common/failure";
import { printableLine } from "../text/printable";
import type { Plan } from "./plan";

/** How the line about a cluster that has left the program begins. */
export const wholeCluster = "ERASE THE WHOLE CLUSTER";

/** The lines after "This run will". */
function linesOf({ actions, behind = [] }: Plan): string[] {
  const restartsNothing = actions.every(
    ({ kind, text, restarts, mayRestart }) =>
      kind !== "restore" &&
      kind !== "restart" &&
      !text.startsWith(wholeCluster) &&
      restarts.length + mayRestart.length === 0,
  );
  const isNew = actions.some(({ text }) => text.startsWith("create a cluster"));
  const reassurance = `restart none of the cluster's services${actions.length === 0 ? ", and erase nothing" : ""}`;
  const held = behind.map(
    ({ pool, kubeletVersion, hosts: { length } }) =>
      `hold the pool ${pool} behind the control planes: ${length === 1 ? "1 kubelet" : `${length} kubelets`} at ${kubeletVersion}`,
  );
  return [
    ...actions.map(({ text }) => text),
    ...held,
    ...(restartsNothing && !isNew ? [reassurance] : []),
  ];
}

/** What the run will do. @param isNamed whether there are several clusters to tell apart. */
export function planText(plan: Plan, isNamed = false): string {
  const heading = isNamed ? `In the cluster ${plan.cluster}, this run will` : "This run will";
  return [heading, ...linesOf(plan).map((line) => `  ${line}`)].join("\n");
}

/** Why the run does not begin. */
export function refusalText({ cluster, refusals }: Plan): string {
  const reasons = refusals.map((refusal) => objectionText(refusal).replaceAll(/^/gm, "  "));
  return [
    `This change of the cluster ${cluster} is refused; nothing was changed:`,
    ...reasons,
  ].join("\n");
}

/** A span of code that is a word of its own, so that no link or other backtick before it can take its first backtick; or markup. */
const codeOrMarkup = /(?<=^|\s\(?)`[^`]+`(?!`)|[\\`*_<>[\]|~#&]|(?<![a-z\d])@/gi;

/** An automatic link would swallow the backslash before a tag, and no backslash stops a mention: only a zero-width space does. */
const replacements: Readonly<Record<string, string>> = { "<": "&lt;", "@": "@&#8203;" };

/** A text as one line of Markdown, whose only markup is code. It may quote the cluster, and bots obey a line such as `/close`. */
function escaped(text: string): string {
  return printableLine(text).replaceAll(codeOrMarkup, (match) =>
    match.length > 1 ? match : (replacements[match] ?? `\\${match}`),
  );
}

/** Lines as a list in Markdown. An indented line is an item below the one before. */
export function markdownList(lines: readonly string[]): string {
  return lines.map((line) => escaped(line).replace(/^ */, "$&- ")).join("\n");
}

/** The whole plan, for a pull request. */
export function planMarkdown(plan: Plan): string {
  const objections = (heading: string, items: readonly Objection[]): string[] =>
    items.length === 0
      ? []
      : [
          heading,
          items
            .map(({ problem, fix }) => `- ${escaped(problem)}\n  - Fix: ${escaped(fix)}`)
            .join("\n"),
        ];
  const actions = ["This run will:", markdownList(linesOf(plan))];
  return [
    `### The plan for the cluster ${plan.cluster}`,
    ...(plan.refusals.length > 0
      ? objections("**This change is refused:**", plan.refusals)
      : actions),
    ...objections("Warnings:", plan.warnings),
  ].join("\n\n");
}
