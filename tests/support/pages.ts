import { readdirSync } from "node:fs";
import { join } from "node:path";

import { root } from "./stackFiles";

/** The pages in the checkout's top folder and in all folders of the manual, relative to the checkout. */
export const pages: readonly string[] = [
  ...readdirSync(root),
  ...readdirSync(join(root, "docs"), { recursive: true, encoding: "utf8" }).map((name) =>
    join("docs", name),
  ),
].filter((name) => name.endsWith(".md"));
