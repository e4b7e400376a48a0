import { readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";

import { shellBlocks } from "../e2e/support/runbooks/shellBlocks";
import { root } from "../support/stackFiles";

const documents = [root, join(root, "docs")].flatMap((folder) =>
  readdirSync(folder)
    .filter((name) => name.endsWith(".md"))
    .map((name) => join(folder, name)),
);

it.each(documents.map((file) => relative(root, file)))("%s has valid shell commands", (name) => {
  // It throws for comments, too: zsh does not ignore them.
  expect(() => shellBlocks(readFileSync(join(root, name), "utf8"))).not.toThrow();
});
