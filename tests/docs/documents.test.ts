import { readFileSync } from "node:fs";
import { join } from "node:path";

import { shellBlocks } from "../e2e/support/runbooks/shellBlocks";
import { pages } from "../support/pages";
import { root } from "../support/stackFiles";

it.each(pages)("%s has valid shell commands", (name) => {
  // It throws for comments, too: zsh does not ignore them.
  expect(() => shellBlocks(readFileSync(join(root, name), "utf8"))).not.toThrow();
});
