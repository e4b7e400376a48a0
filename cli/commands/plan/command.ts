// `kubeadm-ha plan` runs `pulumi preview`. During that preview, the user's Pulumi program (with our component in it) writes down what the
// run would do to each cluster. This command adds what only Pulumi's engine knows (deletions.ts) and, with `--live`, what the running
// cluster says (live.ts).
import { Option, type Command } from "commander";

import type { Plan } from "../../../components/plan/plan";
import { markdownList, planMarkdown, planText, refusalText } from "../../../components/plan/text";
import { Failure, objectionText } from "../../../config/common/failure";
import type { StackOptions } from "../../shared/project/stack";
import { documentedCommand } from "../../shared/terminal/commandLine";
import { print } from "../../shared/terminal/print";
import { withProgress } from "../../shared/terminal/progress";
import { checkedPlans, type CheckedPlan } from "./deletions";
import { answersFor, sectionsOf, stopsTheRun, type LiveAnswers } from "./live";
import { preview } from "./preview";

interface Options {
  readonly stack?: string;
  readonly configFile?: string;
  readonly json?: true;
  readonly markdown?: true;
  readonly live?: true;
}

/** A plan as it is printed. `--live` adds the running cluster's answers, except to a plan that is refused or that deletes its cluster. */
type ShownPlan = Plan & LiveAnswers;

const exitCodes = { accepted: 0, refused: 1, failed: 2 } as const;

/** If this command throws, cli/main.ts exits with this code. The usual 1 would mean "refused" here. */
export const failed: number = exitCodes.failed;

/** `kubeadm-ha plan`. */
export function createCommand(): Command {
  return documentedCommand("plan", {
    summary: "say what the next `pulumi up` will restart, erase or refuse",
    description:
      "Prints the plan that `pulumi preview` shows, without Pulumi's list of resources. It compares the stack file, or your program's arguments, with the stack's state, and adds the hosts and keys that Pulumi would delete, also those of a cluster that has left your program. It changes nothing, and contacts no host. With --live, it also asks the running cluster which applications would move, pause or block the run, which volumes are at stake, which Ingresses of ingress-nginx would behave differently, and what a rollback or a restore would lose. Before a rollback, and if the stack has a mirror, --live also asks the hosts which packages, images and archives the run would miss, even before the first run.",
    examples: [
      ["plan --stack prod", "see what an edit will do"],
      ["plan --stack prod --live", "also see what becomes of the applications"],
      ["plan --markdown > plan.md", "for a comment on a pull request"],
    ],
    exitStatus:
      "0 the run can begin, 1 the change is refused, or with --live it is blocked or something is missing, 2 the command has failed",
  })
    .option("-s, --stack <name>", "the Pulumi stack (default: the selected one)")
    .option("--config-file <file>", "the stack file (default: Pulumi.<stack>.yaml)")
    .option(
      "--live",
      "add what the running cluster says about applications and volumes, and what a mirror lacks",
    )
    .option("--json", "print the plan as JSON")
    .addOption(new Option("--markdown", "print the plan as Markdown").conflicts("json"))
    .action(run);
}

/** Runs the preview, and with `live` asks the running cluster. @throws Failure */
export async function shownPlans(
  options: StackOptions & Pick<Options, "live">,
): Promise<ShownPlan[]> {
  const plans: ShownPlan[] = [];
  for (const { run, ...plan } of await withProgress("running the preview", plansOf(options))) {
    const asksCluster = options.live === true && run !== undefined && !isRefused(plan);
    plans.push({ ...plan, ...(asksCluster && (await answersFor(run, options))) });
  }
  return plans;
}

/** Writes the plans with the cluster's answers and the warnings. */
export function plansText(plans: readonly ShownPlan[]): string {
  const asText = (plan: ShownPlan): string =>
    [
      isRefused(plan) ? refusalText(plan) : planText(plan, plans.length > 1),
      ...sectionsOf(plan).flatMap(([heading, lines]) => [
        heading,
        ...lines.map((line) => `  ${line}`),
      ]),
      ...plan.warnings.map((warning) => `warning: ${objectionText(warning)}`),
    ].join("\n");
  return plans.map(asText).join("\n\n");
}

/** Whether the plan is refused, or `--live` has found an obstacle at which `pulumi up` would stop, such as an image that a mirror lacks. */
export function isStopped(plan: ShownPlan): boolean {
  return isRefused(plan) || stopsTheRun(plan);
}

async function run(options: Options): Promise<void> {
  const plans = await shownPlans(options);
  const asMarkdown = (plan: ShownPlan): string =>
    [
      planMarkdown(plan),
      ...sectionsOf(plan).flatMap(([heading, lines]) => [`${heading}:`, markdownList(lines)]),
    ].join("\n\n");
  if (options.json) print(JSON.stringify({ version: 1, plans }, undefined, 2));
  else print(options.markdown ? plans.map(asMarkdown).join("\n\n") : plansText(plans));
  process.exitCode = exitCodes[plans.some(isStopped) ? "refused" : "accepted"];
}

function isRefused({ refusals }: Plan): boolean {
  return refusals.length > 0;
}

/** Returns the plan of each cluster that the Pulumi program creates, or that the run would delete from the stack. @throws Failure */
export async function plansOf(options: StackOptions): Promise<CheckedPlan[]> {
  const plans = checkedPlans(await preview(options));
  if (plans.length > 0) return plans;
  throw new Failure("the program creates no cluster", {
    fix: "run this command in the directory of a cluster's project",
  });
}
