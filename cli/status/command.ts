import { styleText } from "node:util";

import { commonOptions, parseCommandLine } from "../commandLine";
import { Failure } from "../failure";
import { StackHosts } from "../stackHosts";
import { readStack } from "../stack";
import { metricsOf } from "./metrics";
import { picture } from "./picture";
import { waitForHealth } from "./waitForHealth";

const usage = `usage: npm run status -- [--stack NAME] [--config-file FILE] [--json | --metrics] [--probe] [--wait TIME]

  shows the state of the cluster, and what is wrong; it changes nothing
  --json        prints it as JSON
  --metrics     prints its problems as metrics for Prometheus
  --probe       also proves that it works, with test pods on all nodes, which it deletes again
  --wait TIME   waits until the cluster is healthy, for example 90s or 10m

exit status: 0 healthy, 1 degraded, 2 the Kubernetes API is unavailable, 3 the command has failed
`;

const exitStatus = { healthy: 0, degraded: 1, unavailable: 2, failed: 3 } as const;

/** The exit status after an error. */
export const failed: number = exitStatus.failed;

/** Runs `npm run status` with these arguments. */
export async function main(args: string[]): Promise<void> {
  const { values } = parseCommandLine(
    {
      args,
      options: {
        ...commonOptions,
        json: { type: "boolean" },
        metrics: { type: "boolean" },
        probe: { type: "boolean" },
        wait: { type: "string" },
      },
    },
    usage,
  );
  if (values.help) {
    process.stdout.write(usage);
    return;
  }
  if (values.json && values.metrics) throw new Failure("use either --json or --metrics");
  const wait = values.wait === undefined ? 0 : milliseconds(values.wait);
  const stack = await readStack(values);
  const hosts = new StackHosts(stack);
  const status = await waitForHealth(stack, hosts, Date.now() + wait, {
    lastRun: true,
    probe: values.probe === true,
  });
  const text = values.json
    ? `${JSON.stringify(status, undefined, 2)}\n`
    : values.metrics
      ? metricsOf(status)
      : picture(status, new Date(), (color, words) => styleText(color, words));
  // At once: a request to the internet may still be looking for its server.
  process.stdout.write(text, () => process.exit(exitStatus[status.state]));
}

function milliseconds(text: string): number {
  const [, count, unit] = /^(\d+)([smh])$/.exec(text) ?? [];
  if (count === undefined) throw new Failure(`--wait ${text}: write 90s, 10m or 1h`);
  return Number(count) * { s: 1000, m: 60_000, h: 3_600_000 }[unit as "s" | "m" | "h"];
}
