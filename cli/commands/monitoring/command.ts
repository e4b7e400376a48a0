// `kubeadm-ha monitoring` writes the files that tell the user's Prometheus and Grafana about the cluster. files.ts renders them.
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";

import { Option, type Command } from "commander";

import { Failure } from "../../../config/common/failure";
import { runbooksFile } from "../../shared/health/clusterProblems";
import { keepOutOfGit } from "../../shared/project/gitignore";
import { readStack, type StackOptions } from "../../shared/project/stack";
import { stackCommand } from "../../shared/terminal/commandLine";
import { print } from "../../shared/terminal/print";
import { monitoringFiles } from "./files";

interface Options extends StackOptions {
  readonly out: string;
  readonly runbooks: string;
}

/** `kubeadm-ha monitoring`. */
export function createCommand(): Command {
  return stackCommand("monitoring", {
    summary: "write the files for Prometheus and Grafana",
    description: `Writes what your monitoring needs to know about the cluster.

  scrape.yml      scrape configuration for Prometheus, with client.key, client.crt and ca.crt
  rules.yml       alerts for Prometheus
  dashboard.json  a dashboard for Grafana
  values.yaml     values for the Helm chart kube-prometheus-stack, which needs none of the other files`,
    examples: [
      ["monitoring --stack prod --out monitoring/prod", "write all files"],
      [
        "monitoring --out monitoring --runbooks https://wiki.example.com/runbooks",
        "let the alerts link to your copy of the runbooks",
      ],
    ],
  })
    .requiredOption("--out <directory>", "where to write the files")
    .addOption(
      new Option(
        "--runbooks <url>",
        "the address of your copy of the runbooks, for the links in the alerts",
      ).default(runbooksFile, "the path of kubeadm-ha/docs/runbooks.md"),
    )
    .action(run);
}

async function run({ out: directory, runbooks, ...options }: Options): Promise<void> {
  const stack = await readStack(options);
  const { spec } = stack.settings;
  if (spec.monitoring === undefined) {
    throw new Failure(
      "the stack file has no `monitoring`, so only the hosts themselves can read their metrics",
      "add `monitoring: { scrapers: [ADDRESS] }` with the address of your Prometheus, and run `pulumi up`",
    );
  }
  const access = await stack.monitoringAccess();
  if (access === undefined)
    throw new Failure("the last `pulumi up` ran without `monitoring`", "run `pulumi up`");
  const files = monitoringFiles(spec, access, runbooks);
  mkdirSync(directory, { recursive: true });
  for (const [name, text] of Object.entries(files)) {
    const file = path.join(directory, name);
    // An existing file is removed first, because `writeFileSync` only applies `mode` to a file that it creates.
    rmSync(file, { force: true });
    writeFileSync(file, text, { mode: name.endsWith(".key") ? 0o600 : 0o644 });
    if (name.endsWith(".key")) keepOutOfGit(file);
  }
  print(`wrote ${Object.keys(files).join(", ")} to ${directory}`);
}
