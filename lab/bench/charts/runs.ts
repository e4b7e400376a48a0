import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { ensure } from "../../build/recipe";
import { helm } from "../../build/recipes/helm";
import { Failure } from "../../failure";
import type { Lab } from "../../lab";
import type { Progress } from "../../output";
import { pulumi } from "../../pulumi";
import { stateFile } from "../../state";
import { pulumiEnvironment } from "../../toolchain/environment";
import { costText, limitMinutes, type Cost } from "../scale/figures";
import { timed } from "../timed";
import { writeCharts, type ChartAddon } from "./archives";
import { secretName } from "./generate";

/** What a stack costs while nothing changes. */
export interface AtRest {
  /** The bytes of the state's file. */
  readonly state: number;
  readonly previews: readonly Cost[];
}

const unchanged = ["preview", "--expect-no-changes"];

/** Measured runs of Pulumi on a stack with generated charts. The runs have Helm, and a cache that is empty at first. */
export class ChartRuns {
  private readonly folder = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-bench-"));
  private readonly secret = randomBytes(12).toString("hex");

  /** @param env further variables for Pulumi. */
  constructor(
    private readonly report: Progress,
    private readonly lab: Lab,
    private readonly env: Readonly<Record<string, string>> = {},
  ) {}

  /** Generates so many times nine charts. */
  generate(sets: number): Promise<ChartAddon[]> {
    const write = (): Promise<ChartAddon[]> => writeCharts(this.folder, sets);
    return this.report.step("the charts", write, ({ length }) => `${length} generated`);
  }

  /** Adds the charts' secret to the stack file. Call this after each writing of that file. */
  async setSecret(): Promise<void> {
    const args = ["config", "set", "--secret", "--path", `chartSecrets["${secretName}"]`];
    const { code, tail } = await pulumi(this.lab, args, { input: this.secret });
    if (code !== 0) throw new Failure(`the charts' secret cannot be set:\n${tail}`);
  }

  /** `pulumi up`. */
  up(what: string): Promise<Cost> {
    return this.run(what, ["up", "--yes", "--skip-preview"]);
  }

  /** Measures the state, and so many previews that must plan no change. */
  async atRest(what: string, count: number): Promise<AtRest> {
    const previews: Cost[] = [];
    for (let i = 0; i < count; i++) previews.push(await this.run(`${what}: preview`, unchanged));
    return { state: statSync(stateFile(this.lab)).size, previews };
  }

  /** A preview with an empty cache, as in a colleague's fresh checkout. It must plan no change. */
  freshPreview(what: string): Promise<Cost> {
    const cache = mkdtempSync(path.join(this.folder, "cache-"));
    return this.run(`${what}: preview with an empty cache`, unchanged, cache);
  }

  /** Deletes the charts and the caches. */
  remove(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }

  private async run(
    what: string,
    args: readonly string[],
    cache: string = path.join(this.folder, "cache"),
  ): Promise<Cost> {
    const helmFolder = (await ensure([helm], this.report)).get(helm.name);
    const searchPath = { ...process.env, ...(await pulumiEnvironment()).env, ...this.env }["PATH"];
    const env = {
      ...this.env,
      PATH: [helmFolder, searchPath].join(path.delimiter),
      XDG_CACHE_HOME: cache,
      KUBEADM_HA_CHART_CACHE: path.join(cache, "kubeadm-ha-charts"),
    };
    const cost = await this.report.step(what, () => timed(this.lab, args, env), costText);
    if (cost.stopped) throw new Failure(`${what} did not end within ${limitMinutes} minutes`);
    return cost;
  }
}
