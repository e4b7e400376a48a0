import { existsSync } from "node:fs";
import path from "node:path";

const parent = path.dirname(__dirname);

/** The folder with kubeadm-ha's package.json and docs/: a clone, or the installed package, whose code is in dist/. */
export const packageFolder: string = existsSync(path.join(parent, "docs"))
  ? parent
  : path.dirname(parent);
