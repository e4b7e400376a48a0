import { spawn } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";

import { attempt } from "../../../../lab/process";
import { productCommand } from "../../../../lab/pulumi";
import { eventually } from "../eventually";
import type { Suite } from "../suite/suite";

const address = "127.0.0.1:19090";

/** A time series as Prometheus' API has it. */
export interface Sample {
  readonly metric: Readonly<Record<string, string>>;
  readonly value: readonly [time: number, value: string];
}

/** A real Prometheus on this machine, with the files of `kubeadm-ha monitoring`. */
export interface Prometheus {
  /** Where the files are. */
  readonly folder: string;
  query(expression: string): Promise<readonly Sample[]>;
  /** The targets that cannot be read, with the reason; none if all can. */
  targetsDown(): Promise<readonly string[]>;
  /** The names of the alerts that are firing, sorted. */
  firing(): Promise<readonly string[]>;
  stop(): Promise<void>;
}

/**
 * Runs `kubeadm-ha monitoring` and starts Prometheus. Alerts that wait up to five minutes wait for five seconds. The others keep their times,
 * because they are about what lasts.
 */
export async function startPrometheus({ lab }: Suite): Promise<Prometheus> {
  const folder = path.join(lab.directory, "monitoring");
  const command = await productCommand(lab, "monitoring", ["--out", folder]);
  const { code, stderr } = await attempt(command.program, command.args, command.options);
  if (code !== 0) throw new Error(stderr);

  const file = (name: string): string => path.join(folder, name);
  const often =
    "global: { scrape_interval: 10s, evaluation_interval: 5s }\nrule_files: [fast.yml]\n";
  writeFileSync(file("prometheus.yml"), often + readFileSync(file("scrape.yml"), "utf8"));
  const rules = readFileSync(file("rules.yml"), "utf8");
  writeFileSync(file("fast.yml"), rules.replace(/for: [1-5]m$/gm, "for: 5s"));

  rmSync(file("data"), { recursive: true, force: true });
  const flags = ["--config.file=prometheus.yml", `--web.listen-address=${address}`];
  const data = "--storage.tsdb.path=data";
  const child = spawn("prometheus", [...flags, data], { cwd: folder, stdio: "ignore" });
  const ended = new Promise<void>((resolve) => child.on("close", () => resolve()));
  const get = async <T>(request: string): Promise<T> => {
    const response = await fetch(`http://${address}/${request}`);
    if (!response.ok) throw new Error(`${request}: ${await response.text()}`);
    return ((await response.json()) as { readonly data: T }).data;
  };
  const query = async (expression: string): Promise<readonly Sample[]> => {
    const found = await get<{ readonly result: readonly Sample[] }>(
      `api/v1/query?query=${encodeURIComponent(expression)}`,
    );
    return found.result;
  };
  await eventually(30, () => query("up")).catch((error: unknown) => {
    child.kill();
    throw error;
  });
  return {
    folder,
    query,
    async targetsDown() {
      const { activeTargets } = await get<{ readonly activeTargets: readonly Target[] }>(
        "api/v1/targets?state=active",
      );
      if (activeTargets.length === 0) throw new Error("Prometheus has no targets");
      return activeTargets.flatMap(({ health, scrapeUrl, lastError }) =>
        health === "up" ? [] : [`${scrapeUrl}: ${lastError || health}`],
      );
    },
    async firing() {
      // All hosts have the clock of this machine, which nobody has to synchronize.
      const ours = 'ALERTS{alertstate="firing",alertname!="ClockWrong"}';
      const alerts = await query(`group by (alertname) (${ours})`);
      return alerts.map(({ metric }) => metric["alertname"] ?? "").sort();
    },
    async stop() {
      child.kill();
      await ended;
    },
  };
}

interface Target {
  readonly health: string;
  readonly scrapeUrl: string;
  readonly lastError: string;
}
