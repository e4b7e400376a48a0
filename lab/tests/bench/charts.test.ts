import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { brotliCompressSync, constants, gzipSync } from "node:zlib";

import yaml from "js-yaml";

import { writeCharts } from "../../bench/charts/archives";
import { nineCharts } from "../../bench/charts/generate";

const charts = nineCharts();
const objects = charts.flatMap(({ files }) => [...files].filter(([file]) => file.includes("/")));
const crds = objects.filter(([, text]) => text.includes("\nkind: CustomResourceDefinition\n"));
const textOf = (files: typeof objects): string => files.map(([, text]) => text).join("---\n");
const all = textOf(objects);

describe("the nine charts", () => {
  it("have 471 objects and 16 MB, 88 % of it CRDs", () => {
    expect([charts.length, objects.length]).toEqual([9, 471]);
    expect(Math.round(all.length / 1e6)).toBe(16);
    expect(textOf(crds).length / all.length).toBeCloseTo(0.88, 2);
  });

  it("compress to 1.5 MB, and not much better with a large window", () => {
    const params = { [constants.BROTLI_PARAM_QUALITY]: 5, [constants.BROTLI_PARAM_LGWIN]: 24 };
    expect(gzipSync(all).length / 1e6).toBeCloseTo(1.5, 1);
    expect(brotliCompressSync(all, { params }).length).toBeGreaterThan(1.25e6);
  });

  it("have mostly small CRDs and some of nearly 1 MB as JSON, in crds/ and in templates/", () => {
    const sizes = crds.map(([, text]) => JSON.stringify(yaml.load(text)).length);
    expect(sizes.filter((bytes) => bytes < 30e3).length).toBeGreaterThan(100);
    expect(sizes.filter((bytes) => bytes > 750e3)).toHaveLength(3);
    expect(Math.max(...sizes)).toBeLessThan(1e6);
    expect(new Set(crds.map(([file]) => path.dirname(file)))).toEqual(
      new Set(["crds", "templates"]),
    );
  });

  it("have one secret value, one hook, and no Deployment with replicas", () => {
    expect(charts.flatMap(({ values }) => Object.values(values))).toEqual([
      "{{secret.monitoring}}",
    ]);
    expect(all.match(/helm\.sh\/hook:/g)).toHaveLength(1);
    expect(all.match(/^ {2}replicas: 0$/gm)?.length).toBe(50);
    expect(all.match(/^kind: Deployment$/gm)?.length).toBe(50);
  });

  it("are the same when they are generated again for their archives, which addons.yaml names", async () => {
    const folder = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-bench-"));
    try {
      const addons = await writeCharts(folder);
      const unpacked = addons.map(({ chart }) =>
        execFileSync("tar", ["-xzOf", chart.file], { encoding: "utf8", maxBuffer: 1e7 }),
      );
      const isSame = charts.map(({ files }, i) => [...files.values()].join("") === unpacked[i]);
      expect(isSame).toEqual(Array(9).fill(true));
      expect(yaml.load(readFileSync(path.join(folder, "addons.yaml"), "utf8"))).toEqual({ addons });
    } finally {
      rmSync(folder, { recursive: true });
    }
  }, 120_000);
});
