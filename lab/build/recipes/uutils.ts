import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import path from "node:path";

import type { Recipe } from "../recipe";
import { debian13 } from "../systems";

/** The programs that Ubuntu 26.04 still takes from GNU. */
const ofGnu = ["cp", "mv", "rm"];

/** Runs the tool with the name of the link. uutils needs a newer C library than this machine may have. */
const launcher = `#!/bin/sh
root=\${0%/bin/*}/root
for libraries in "$root"/usr/lib/*-linux-gnu; do :; done
exec "$libraries"/ld-linux-*.so.? --library-path "$libraries" "$root/usr/bin/coreutils" "\${0##*/}" "$@"
`;

/** The coreutils of uutils in `bin/`, from Debian's package. Ubuntu 26.04 has a later release of them in place of GNU's. */
export const uutils: Recipe = {
  name: "uutils",
  inputs: ["build/recipes/uutils.ts"],
  parameters: { suite: debian13.suite },
  usual: 20,
  async build(context) {
    const root = path.join(context.out, "root");
    // What mmdebstrap mounts ends with its mount namespace.
    const mmdebstrap = ["--mount", "--propagation", "private", "mmdebstrap"];
    const options = ["--variant=extract", "--include=rust-coreutils", "--skip=output/dev"];
    await context.run("unshare", [...mmdebstrap, ...options, debian13.suite, root]);
    const bin = path.join(context.out, "bin");
    mkdirSync(bin);
    const tools = readdirSync(path.join(root, "usr/lib/cargo/bin/coreutils"));
    for (const tool of tools.filter((name) => !ofGnu.includes(name))) {
      writeFileSync(path.join(bin, tool), launcher, { mode: 0o755 });
    }
  },
};
