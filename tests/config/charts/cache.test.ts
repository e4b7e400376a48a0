// What the cache of charts deletes. tests/validation/chartCache.test.ts uses the cache with Helm.
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { cachedRendering } from "../../../config/charts/cache";

let cache: string;
beforeEach(() => {
  cache = fs.mkdtempSync(join(tmpdir(), "kubeadm-ha-charts-"));
  jest.replaceProperty(process, "env", { ...process.env, KUBEADM_HA_CHART_CACHE: cache });
});
afterEach(() => {
  jest.restoreAllMocks();
  fs.rmSync(cache, { recursive: true });
});

/** Asks for a chart's rendering, and returns whether the cache had it. */
function isCached(chart: string): boolean {
  const render = jest.fn(() => chart);
  expect(cachedRendering(chart, [], render)).toBe(chart);
  return render.mock.calls.length === 0;
}

/** Makes everything in the cache older. */
function letPass(days: number): void {
  for (const name of fs.readdirSync(cache, { recursive: true, encoding: "utf8" })) {
    const time = new Date(fs.statSync(join(cache, name)).mtimeMs - days * 24 * 3600 * 1000);
    fs.utimesSync(join(cache, name), time, time);
  }
}

it("a new rendering deletes those that no run has used for 30 days", () => {
  isCached("unused");
  isCached("used");
  letPass(29);
  isCached("used");
  letPass(2);
  isCached("new");
  expect({ used: isCached("used"), unused: isCached("unused") }).toEqual({
    used: true,
    unused: false,
  });
});

it("downloaded archives and the user's other files stay, however old they are", () => {
  const others = ["shop-1.2.3-abc.tgz", "notes.txt", "rendered/own/notes.txt"];
  fs.mkdirSync(join(cache, "rendered/own"), { recursive: true });
  for (const name of others) fs.writeFileSync(join(cache, name), "");
  letPass(365);
  isCached("new");
  expect(others.filter((name) => fs.existsSync(join(cache, name)))).toEqual(others);
});

it("a cache that cannot be written only costs time", () => {
  fs.writeFileSync(join(cache, "rendered"), "");
  expect([isCached("shop"), isCached("shop")]).toEqual([false, false]);
});
