// Prints a plan as plain text and as Markdown. The CLI uses it too, so it must not load Pulumi's library.
import { objectionText, type Objection } from "../../config/common/failure";
import { printableLine } from "../text/printable";
import type { Action, Plan } from "./plan";

/** The beginning of the action's text for a cluster that was removed from the Pulumi program, and is therefore erased. */
export const wholeCluster = "ERASE THE WHOLE CLUSTER";

/** Whether an action may restart a service. */
function mayRestartAnything({ kind, text, restarts, mayRestart }: Action): boolean {
  if (kind === "restore" || kind === "restart" || text.startsWith(wholeCluster)) return true;
  return restarts.length + mayRestart.length > 0;
}

/** Returns the lines after "This run will". If nothing restarts, a last line says so. */
function linesOf({ actions, behind = [] }: Plan): string[] {
  const restartsNothing = !actions.some(mayRestartAnything);
  const isNew = actions.some(({ text }) => text.startsWith("create a cluster"));
  const reassurance = `restart none of the cluster's services${actions.length === 0 ? ", and erase nothing" : ""}`;
  const poolLines = behind.map(({ pool, kubeletVersion, hosts }) => {
    const kubelets = hosts.length === 1 ? "1 kubelet" : `${hosts.length} kubelets`;
    return `hold the pool ${pool} behind the control planes: ${kubelets} at ${kubeletVersion}`;
  });
  return [
    ...actions.map(({ text }) => text),
    ...poolLines,
    ...(restartsNothing && !isNew ? [reassurance] : []),
  ];
}

const lossHeading = "It loses (`kubeadm-ha plan --live` asks the cluster for details)";

/** Indents lines below their heading. Without lines, there is no heading either. */
function section(heading: string, lines: readonly string[] = []): string[] {
  return lines.length === 0 ? [] : [heading, ...lines.map((line) => `  ${line}`)];
}

/**
 * Says what the run will do, and what it loses.
 *
 * @param isNamed whether the heading names the cluster, for a stack that has several.
 * @param summary the lines of {@link summaryIfLong}.
 */
export function planText(plan: Plan, isNamed = false, summary: readonly string[] = []): string {
  const heading = isNamed ? `In the cluster ${plan.cluster}, this run will` : "This run will";
  const losses = section(lossHeading, plan.losses);
  return [...section(heading, linesOf(plan)), ...summary, ...losses].join("\n");
}

/** Sums up a plan whose beginning may have left a terminal of 100 by 30 when Pulumi asks, because Pulumi's own lines follow it. */
export function summaryIfLong(plan: Plan): string[] {
  const rows = planText(plan).match(/.{1,96}/g) ?? [];
  if (rows.length <= 8) return [];
  const { actions, warnings } = plan;
  const restarts = actions.flatMap(({ restarts, mayRestart }) => [...restarts, ...mayRestart]);
  const counts = [
    `changes: ${actions.length}`,
    `hosts with restarts: ${new Set(restarts.map(({ host }) => host)).size}`,
    `warnings: ${warnings.length}`,
  ];
  const mostSerious = actions
    .filter(({ kind }, index) => index === 0 || kind === "erase" || kind === "forget")
    .map(({ text }) => text);
  return section(`In short (${counts.join(", ")}), it will above all`, mostSerious);
}

/** Says what has happened when all steps of a run have passed, and what the user does next. */
export function closingText({ cluster, actions }: Plan, isFirstRun: boolean): string {
  const has = (wanted: Action["kind"]): boolean => actions.some(({ kind }) => kind === wanted);
  const [outcome, nextStep] = has("restore")
    ? ["is restored", "remove the section `restore` from the stack file, and run `pulumi up`"]
    : has("adopt")
      ? ["is taken over", "remove the section `adopt` from the stack file"]
      : isFirstRun
        ? ["is ready", "`kubeadm-ha kubeconfig --merge` gives kubectl access to it"]
        : ["has the changes of this run", "`kubeadm-ha status` checks its health"];
  return `The cluster ${cluster} ${outcome}.\n  next: ${nextStep}`;
}

/** Says why the run does not begin. */
export function refusalText({ cluster, refusals }: Plan): string {
  const reasons = refusals.map((refusal) => objectionText(refusal).replaceAll(/^/gm, "  "));
  return [
    `This change of the cluster ${cluster} is refused; nothing was changed:`,
    ...reasons,
  ].join("\n");
}

/**
 * Matches what `escaped` has to look at: a code span, a character of Markdown's markup, or an `@` that could begin a mention.
 * A code span only counts at the text's beginning, or after a space or " (". Elsewhere, a renderer might take its opening backtick for a
 * part of a link or for the end of an earlier span. The span's contents would then be markup.
 */
const codeOrMarkup = /(?<=^|\s\(?)`[^`]+`(?!`)|[\\`*_<>[\]|~#&]|(?<![a-z\d])@/gi;

/**
 * The characters that a backslash does not escape reliably. After a URL, the backslash before `<` would become a part of the link.
 * A mention is only stopped by a zero-width space after the `@`.
 */
const replacements: Readonly<Record<string, string>> = { "<": "&lt;", "@": "@&#8203;" };

/**
 * Escapes a text for Markdown, and leaves only its code spans as markup. The text may quote what the cluster has answered, which is not
 * trusted. It is also joined into one line, because bots on a pull request obey a line such as `/close`.
 */
function escaped(text: string): string {
  // A longer match is a code span, which stays as it is.
  return printableLine(text).replaceAll(codeOrMarkup, (match) =>
    match.length > 1 ? match : (replacements[match] ?? `\\${match}`),
  );
}

/** Writes lines as a Markdown list. An indented line becomes an item below the line before. */
export function markdownList(lines: readonly string[]): string {
  // `$&` is the line's indentation, after which the dash goes.
  return lines.map((line) => escaped(line).replace(/^ */, "$&- ")).join("\n");
}

/** Writes the whole plan, for a comment on a pull request. */
export function planMarkdown(plan: Plan): string {
  const objectionBlocks = (heading: string, objections: readonly Objection[]): string[] => {
    const items = objections.map(
      ({ problem, fix = "" }) => `- ${escaped(problem)}\n  - Fix: ${escaped(fix)}`,
    );
    return items.length === 0 ? [] : [heading, items.join("\n")];
  };
  const losses = plan.losses ? [`${lossHeading}:`, markdownList(plan.losses)] : [];
  const actions = ["This run will:", markdownList(linesOf(plan)), ...losses];
  return [
    `### The plan for the cluster ${plan.cluster}`,
    ...(plan.refusals.length > 0
      ? objectionBlocks("**This change is refused:**", plan.refusals)
      : actions),
    ...objectionBlocks("Warnings:", plan.warnings),
  ].join("\n\n");
}
