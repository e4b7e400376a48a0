import { readFileSync } from "node:fs";
import { join } from "node:path";

import { pages } from "../support/pages";
import { root } from "../support/stackFiles";

const read = (page: string) => readFileSync(join(root, page), "utf8");

/** The words of these pages, as `wc -w` counts them. */
const wordsIn = (some: readonly string[]) =>
  some.flatMap((page) => read(page).match(/\S+/g) ?? []).length;

it("the users' manual has at most 60,000 words", () => {
  const manual = pages.filter((page) => /^docs\/(?!develop\/)/.test(page));
  expect(wordsIn(manual)).toBeLessThanOrEqual(60_000);
});

it("the way to production, with which the index begins, has at most four pages and 6,000 words", () => {
  const [, section = ""] = read("docs/README.md").split(/^## /m);
  expect(section).toMatch(/^From three machines to production\n/);
  const way = [...section.matchAll(/\]\(([^)#]+)/g)].map(([, path]) => join("docs", path));
  expect(way).toContain("docs/start/production.md");
  expect(way.length).toBeLessThanOrEqual(4);
  expect(wordsIn(way)).toBeLessThanOrEqual(6000);
});
