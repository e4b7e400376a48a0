// `npm test`: checks Node.js and installs the npm packages, with nothing but Node.js, then starts run.ts.
import { createRequire } from "node:module";
import path from "node:path";

import { checkNode, ensurePackages, root } from "../../lab/npm.mjs";

checkNode();
ensurePackages();
const { register } = await import("tsx/cjs/api");
register();
createRequire(import.meta.url)(path.join(root, "tests", "runner", "run.ts"));
