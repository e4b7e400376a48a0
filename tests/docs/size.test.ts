import { readFileSync } from "node:fs";
import { join } from "node:path";

import { pages } from "../support/pages";
import { root } from "../support/stackFiles";

it("the manual has fewer than 100,000 words, as `wc -w` counts them", () => {
  const words = pages
    .filter((page) => page.startsWith("docs"))
    .flatMap((page) => readFileSync(join(root, page), "utf8").match(/\S+/g) ?? []);
  expect(words.length).toBeLessThan(100_000);
});
