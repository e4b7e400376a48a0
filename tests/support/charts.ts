import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { helm } from "../../lab/build/recipes/helm";
import { buildFirst } from "./builtPrograms";

/** The folder of a chart with a CRD, hooks of each kind, and a password in several forms. */
export const shopChart = path.join(__dirname, "shopChart");

/** The folder of a chart with a kept Secret, an uninstall hook, a `lookup` and `.Release.IsInstall`. */
export const keepsChart = path.join(__dirname, "keepsChart");

/** A chart's archive, as a stack file names it. */
export interface Packed {
  readonly file: string;
  readonly digest: string;
}

/** Helm, and an empty cache of charts, for the tests of one file. */
export class Charts {
  /** It is deleted after the tests. */
  readonly folder = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-charts-"));
  /** The variables with which the product finds both. */
  readonly env = { PATH: "", KUBEADM_HA_CHART_CACHE: path.join(this.folder, "cache") };

  /** Call it at the top of a file: before the tests it downloads Helm, and sets the variables in this process. */
  constructor() {
    const folderOf = buildFirst([helm]);
    beforeAll(() => {
      this.env.PATH = [folderOf(helm), process.env["PATH"]].join(path.delimiter);
      Object.assign(process.env, this.env);
    });
    afterAll(() => rmSync(this.folder, { recursive: true }));
  }

  /** Runs Helm without the user's files. @throws if it fails. */
  helm(args: readonly string[], input = ""): string {
    const env = { PATH: this.env.PATH, HOME: this.folder };
    return execFileSync("helm", args, { env, input, encoding: "utf8", stdio: "pipe" });
  }

  /** Packs a chart's folder. @param version default: its own. */
  pack(chart: string, version?: string): Packed {
    const to = mkdtempSync(path.join(this.folder, "archive-"));
    this.helm(["package", chart, "--destination", to, ...(version ? ["--version", version] : [])]);
    const file = path.join(to, readdirSync(to)[0] ?? "");
    const digest = createHash("sha256").update(readFileSync(file)).digest("hex");
    return { file, digest: `sha256:${digest}` };
  }

  /** Packs the chart `test` 1.0.0 with these files, by their paths. */
  packFiles(files: Readonly<Record<string, string>>): Packed {
    const chart = mkdtempSync(path.join(this.folder, "chart-"));
    const all = { "Chart.yaml": "{ apiVersion: v2, name: test, version: 1.0.0 }", ...files };
    for (const [name, text] of Object.entries(all)) {
      mkdirSync(path.dirname(path.join(chart, name)), { recursive: true });
      writeFileSync(path.join(chart, name), text);
    }
    return this.pack(chart);
  }
}
