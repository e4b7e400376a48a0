import type { Plan } from "../../../../components/plan/plan";
import { diagnostics } from "../../../../lab/pulumiOutput";
import { shortName } from "../../../../lab/resourceNames";

/** A run of `pulumi up`. */
export interface Run {
  readonly code: number;
  readonly output: string;
  /** Missing if the program has ended before it, as it does for an invalid file. */
  readonly plan: Plan | undefined;
  readonly interrupted: boolean;
}

/** How a run has ended. A step that refuses on a host makes a failed run. */
export type Outcome = "green" | "refused" | "failed" | "interrupted";

/** A problem that a run has printed, with its fix. */
export interface Advice {
  readonly problem: string;
  readonly fix: string;
}

/** The short name of the step whose begin a line of Pulumi reports. */
export function stepBegunIn(line: string): string | undefined {
  const name = /\bcommand:remote:\S+ (\S+) (?:creating|updating|deleting|replacing)\b/.exec(line);
  return name?.[1] === undefined ? undefined : shortName(name[1]);
}

/** The short names of the steps that have begun in a run. */
export function stepsOf({ output }: Run): readonly string[] {
  return [...new Set(output.split("\n").flatMap((line) => stepBegunIn(line) ?? []))];
}

/** How a run has ended. */
export function outcomeOf({ code, output, plan, interrupted }: Run): Outcome {
  if (code === 0) return "green";
  if (interrupted) return "interrupted";
  const refuses = plan ? plan.refusals.length > 0 : output.includes("nothing was changed");
  return refuses ? "refused" : "failed";
}

/** The errors of a run that have a fix, each once. The fixes of warnings are left out. */
export function adviceOf({ output, plan }: Run): readonly Advice[] {
  if (plan !== undefined && plan.refusals.length > 0) return plan.refusals;
  const found = new Map<string, Advice>();
  let lines: string[] = [];
  for (const line of diagnostics(output).split("\n")) {
    const text = line.trim();
    const fix = /^fix: (.*)/.exec(text)?.[1];
    // A preflight lists its findings, each with the fix after a semicolon.
    const [, finding, remedy] = /^- (.+?); (.+)/.exec(text) ?? [];
    if (finding && remedy && lines.join().includes("does not meet the requirements")) {
      found.set(text, { problem: finding, fix: remedy });
    } else if (fix !== undefined) {
      const problem = lines.join("\n").replace(/^error: /, "");
      const isWarning = problem.startsWith("warning: ");
      // This error only follows that of a step, whose fix is the one that counts.
      const isSummary = problem.includes("so this run removes no host");
      if (!isWarning && !isSummary) found.set(`${problem}\n${fix}`, { problem, fix });
      lines = [];
    } else if (/^(warning|error|(lb|cp\d|w\d)b?: [a-z-]+): /.test(text)) lines = [text];
    else if (text !== "") lines.push(text);
  }
  return [...found.values()];
}
