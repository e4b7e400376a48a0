import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";

import { commonOptions, parseCommandLine } from "../commandLine";
import { Failure } from "../failure";
import { monitoringFiles } from "./files";
import { readStack } from "../stack";

const usage = `usage: npm run monitoring -- [--stack NAME] [--config-file FILE] --out FOLDER [--runbooks URL]

  writes what your monitoring needs to know about the cluster:
    scrape.yml      scrape configuration for Prometheus, with client.key, client.crt and ca.crt
    rules.yml       alerts for Prometheus
    dashboard.json  a dashboard for Grafana
    values.yaml     values for the Helm chart kube-prometheus-stack, which needs none of the other files
  --runbooks URL  address of your copy of docs/runbooks.md, for the links in the alerts
`;

/** Runs `npm run monitoring` with these arguments. */
export async function main(args: string[]): Promise<void> {
  const options = {
    ...commonOptions,
    out: { type: "string" },
    runbooks: { type: "string", default: "docs/runbooks.md" },
  } as const;
  const { values } = parseCommandLine({ args, options }, usage);
  if (values.help) return void process.stdout.write(usage);
  const { out: folder } = values;
  if (folder === undefined) throw new Failure(`--out is missing\n${usage.trimEnd()}`);
  const stack = await readStack(values);
  const { spec } = stack.settings;
  if (spec.monitoring === undefined) {
    throw new Failure(
      `the stack file has no \`monitoring\`, so only the hosts themselves can read their metrics\n  fix: add \`monitoring: { scrapers: [ADDRESS] }\` with the address of your Prometheus, and run \`pulumi up\``,
    );
  }
  const access = await stack.monitoringAccess();
  if (access === undefined)
    throw new Failure("the last `pulumi up` ran without `monitoring`\n  fix: run `pulumi up`");
  const files = monitoringFiles(spec, access, values.runbooks);
  mkdirSync(folder, { recursive: true });
  for (const [name, text] of Object.entries(files)) {
    const file = path.join(folder, name);
    // Only a new file gets the mode.
    rmSync(file, { force: true });
    writeFileSync(file, text, { mode: name.endsWith(".key") ? 0o600 : 0o644 });
  }
  process.stdout.write(`wrote ${Object.keys(files).join(", ")} to ${folder}\n`);
}
