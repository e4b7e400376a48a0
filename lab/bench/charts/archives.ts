import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";

import yaml from "js-yaml";

import { run } from "../../process";
import { nineCharts, secretName, type Chart } from "./generate";

/** An entry of the stack file's `addons`. */
export interface ChartAddon {
  readonly name: string;
  readonly namespace: string;
  readonly chart: {
    readonly file: string;
    readonly digest: string;
    readonly values: Readonly<Record<string, string>>;
  };
}

/**
 * Writes the archives of the generated charts into a folder, and their entries for a stack file into its `addons.yaml`.
 *
 * @param sets how many times nine charts.
 */
export async function writeCharts(folder: string, sets: number = 1): Promise<ChartAddon[]> {
  const addons: ChartAddon[] = [];
  for (let set = 1; set <= sets; set++)
    for (const chart of nineCharts(set)) addons.push(await pack(path.resolve(folder), chart));
  const advice = `# These entries need: pulumi config set --secret --path 'chartSecrets["${secretName}"]'\n`;
  writeFileSync(
    path.join(folder, "addons.yaml"),
    advice + yaml.dump({ addons }, { lineWidth: -1 }),
  );
  return addons;
}

async function pack(folder: string, { name, files, values }: Chart): Promise<ChartAddon> {
  mkdirSync(folder, { recursive: true });
  const sources = mkdtempSync(path.join(folder, "sources-"));
  const file = path.join(folder, `${name}-1.0.0.tgz`);
  try {
    for (const [relative, text] of files) {
      const target = path.join(sources, name, relative);
      mkdirSync(path.dirname(target), { recursive: true });
      writeFileSync(target, text);
    }
    // Unlike `helm package`, these flags give the same digest in every run.
    const fixed = ["--mtime=@0", "--owner=0", "--group=0", "--numeric-owner", "--mode=644"];
    const members = [...files.keys()].map((relative) => path.join(name, relative));
    await run("tar", [...fixed, "-czf", file, "-C", sources, ...members]);
  } finally {
    rmSync(sources, { recursive: true });
  }
  const digest = `sha256:${createHash("sha256").update(readFileSync(file)).digest("hex")}`;
  return { name, namespace: name, chart: { file, digest, values } };
}
