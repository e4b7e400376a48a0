// Runs the jobs of examples/pipelines as their CI systems would, as far as those files use them.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";

import { parse } from "yaml";

import type { Result } from "../../lab/process";

/** A CI system for which there is an example. */
export type Platform = "github" | "gitlab";

/** Environment variables. */
export type Variables = Readonly<Record<string, string>>;

/** A repository with a pipeline, and one checkout of it. */
export interface Site {
  readonly platform: Platform;
  /** The text of the workflow's file. */
  readonly workflow: string;
  /** The repository's secrets and variables. */
  readonly variables: Variables;
  /** What jobs with an environment get in place of those. */
  readonly ofEnvironment: Variables;
  /** Runs bash text in the checkout. */
  bash(script: string, env: Variables): Promise<Result>;
}

/** How a job has ended. */
export interface JobResult {
  /** The exit status of the first step that has failed, or 0. */
  readonly code: number;
  readonly output: string;
  /** What it has posted on the pull request. */
  readonly comments: readonly string[];
}

interface Step {
  readonly script: string;
  readonly env: Variables;
  readonly runsAfterFailure: boolean;
}

const token = "token-for-comments";
const notes = "/projects/1/merge_requests/7/notes";

/** gh posts like the other pipeline, and this machine already has the packages. */
const standIns = `gh() {
  [[ \${*:1:4} == "pr comment 7 --body-file" ]] &&
    curl -fsS -H "PRIVATE-TOKEN: $GH_TOKEN" --data-urlencode "body@$5" "$CI_API_V4_URL${notes}"
}
apt-get() { :; }`;

function gitHubSteps(site: Site, name: string, approved: string): Step[] {
  const { env, jobs } = parse(site.workflow);
  const job = jobs[name];
  const variables = { ...site.variables, ...(job.environment && site.ofEnvironment) };
  const contexts: Variables = {
    "github.token": token,
    "github.event.pull_request.number": "7",
    "inputs.approve": approved,
  };
  const valueOf = (_: string, expression: string): string => {
    const value = contexts[expression] ?? variables[expression.replace(/^(secrets|vars)\./, "")];
    if (value === undefined) throw new Error(`the job ${name} has no ${expression}`);
    return value;
  };
  return (job.steps as { run?: string; if?: string; env?: Variables }[]).flatMap((step) => {
    const own = Object.entries<string>({ ...env, ...job.env, ...step.env }).map(
      ([key, value]) => [key, value.replace(/\$\{\{ (.+?) \}\}/g, valueOf)] as const,
    );
    const runsAfterFailure = step.if === "${{ !cancelled() }}";
    return step.run === undefined
      ? []
      : [{ script: step.run, env: Object.fromEntries(own), runsAfterFailure }];
  });
}

/** One shell runs all lines of a job. */
function gitLabSteps(site: Site, name: string, approved: string): Step[] {
  const file = parse(site.workflow);
  const job = { ...file.default, ...file[file[name].extends], ...file[name] };
  const env = {
    ...file.variables,
    ...site.variables,
    ...(job.environment && site.ofEnvironment),
    ...(job.needs && { PLAN_ID: approved }),
    COMMENT_TOKEN: token,
    CI_PROJECT_ID: "1",
    CI_MERGE_REQUEST_IID: "7",
  };
  const script = [...job.before_script, ...job.script].join("\n");
  return [{ script, env, runsAfterFailure: false }];
}

/**
 * Runs a job's commands. Actions and images are left out: this machine has Node.js and Pulumi.
 *
 * @param approved the id of a plan that a person approves, with the job `apply`. Default: none.
 */
export async function runJob(
  site: Site,
  name: "plan" | "apply" | "check" | "patch",
  approved = "",
): Promise<JobResult> {
  const steps =
    site.platform === "github"
      ? gitHubSteps(site, name, approved)
      : gitLabSteps(site, approved === "" ? name : "approve", approved);
  const result = { code: 0, output: "", comments: [] as string[] };
  const server = createServer((request, response) => {
    void text(request).then((form) => {
      const isRight = request.url === notes && request.headers["private-token"] === token;
      if (isRight) result.comments.push(new URLSearchParams(form).get("body") ?? "");
      response.writeHead(isRight ? 201 : 404).end();
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const CI_API_V4_URL = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  try {
    for (const { script, env, runsAfterFailure } of steps) {
      if (result.code !== 0 && !runsAfterFailure) continue;
      const all = `set -eo pipefail\n${standIns}\n${script}`;
      const { code, stdout, stderr } = await site.bash(all, { ...env, CI_API_V4_URL });
      result.code ||= code;
      result.output += stdout + stderr;
    }
  } finally {
    await once(server.close(), "close");
  }
  return result;
}

/** The id of the plan for which a job asks an approval. @throws if it does not ask. */
export function planIdIn({ code, output }: JobResult): string {
  const id = /approve the plan (\w+)$/m.exec(output)?.[1];
  if (code === 3 && id !== undefined) return id;
  throw new Error(`the job has not asked for an approval, but ended with ${code}:\n${output}`);
}
