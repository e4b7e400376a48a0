// Runs `pulumi preview` for `kubeadm-ha plan`, and collects two results:
// - The plans. Only the user's Pulumi program knows the clusters' settings. It writes the plans into a temporary file, whose path it
//   gets in an environment variable (`planFileVariable`).
// - The steps of Pulumi's engine, which Pulumi prints as JSON. Only the engine knows which resources a run would delete.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";

import { planFileVariable } from "../../../components/plan/plan";
import type { WrittenPlan } from "../../../components/plan/rollout";
import { Failure } from "../../../config/common/failure";
import { jsonIn } from "../../../config/common/json";
import { readLocalFile } from "../../../config/sources/readLocalFile";
import { runPulumi } from "../../shared/project/pulumi";
import type { StackOptions } from "../../shared/project/stack";

/** What the engine would do to a resource. */
export interface PreviewStep {
  /** Such as `create`, `replace` or `delete`. */
  readonly op: string;
  readonly urn: string;
  /** The resource as the state has it, with `[secret]` in place of each secret. */
  readonly oldState?: {
    readonly type: string;
    readonly parent?: string;
    readonly inputs?: Readonly<Record<string, unknown>>;
    readonly retainOnDelete?: boolean;
  };
}

/** What a preview has found. */
export interface Preview {
  /** A plan for each cluster that the program creates. */
  readonly plans: readonly WrittenPlan[];
  /** What the engine would do. The list is empty if a plan has refusals, because no run would begin. */
  readonly steps: readonly PreviewStep[];
}

/** What `pulumi preview --json` prints. */
interface PreviewJson {
  readonly steps?: readonly PreviewStep[];
  readonly diagnostics?: readonly { readonly message?: string; readonly severity?: string }[];
}

/** Runs the preview. A preview that fails because a plan is refused still has a result. @throws Failure */
export async function preview({ stack, configFile }: StackOptions): Promise<Preview> {
  const directory = mkdtempSync(join(tmpdir(), "kubeadm-ha-"));
  const file = join(directory, "plans");
  // The file has one line of JSON for each cluster.
  const writtenPlans = (): WrittenPlan[] =>
    (readLocalFile(file)?.match(/.+/g) ?? []).map((line) => JSON.parse(line) as WrittenPlan);
  // `--json` is used instead of Pulumi's event log, which is a file: the resources' inputs must not be written to disk.
  const args = ["preview", "--json", "--color", "never", "--suppress-outputs"];
  if (stack !== undefined) args.push("--stack", stack);
  if (configFile !== undefined) args.push("--config-file", configFile);
  // The second variable makes Pulumi print one JSON document, even if the user's environment asks for a stream of events.
  const variables = { [planFileVariable]: file, PULUMI_ENABLE_STREAMING_JSON_PREVIEW: "false" };
  try {
    const previewJson = jsonIn(await runPulumi(args, "", variables)) as PreviewJson | undefined;
    if (previewJson !== undefined) return { plans: writtenPlans(), steps: previewJson.steps ?? [] };
    throw new Failure("Pulumi's preview does not say what a run would delete", {
      fix: "check that `pulumi preview --json` prints one JSON document",
    });
  } catch (error) {
    // A refusal makes the preview fail, but the plan with the refusal has been written by then.
    const plans = writtenPlans();
    if (plans.some(({ refusals }) => refusals.length > 0)) return { plans, steps: [] };
    throw withDiagnostics(error);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/**
 * Replaces a failure of `pulumi preview` with one that shows the program's error messages. These are in the JSON that Pulumi has printed
 * (`error.printed`). The severity `info#err` marks what Node.js prints when the program crashes.
 */
function withDiagnostics(error: unknown): unknown {
  if (!(error instanceof Failure)) return error;
  const messages = ((jsonIn(error.printed) as PreviewJson | undefined)?.diagnostics ?? [])
    .filter(({ severity }) => severity === "error" || severity === "info#err")
    .map(({ message = "" }) =>
      stripVTControlCharacters(message)
        .trimEnd()
        .replaceAll(/^(?=.)/gm, "  "),
    );
  if (messages.length === 0) return error;
  return new Failure(`the preview has failed:\n${[...new Set(messages)].join("\n")}`);
}
