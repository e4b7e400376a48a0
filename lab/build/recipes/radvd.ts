import { copyFileSync, readdirSync } from "node:fs";
import path from "node:path";

import { hostApt } from "../hostApt";
import type { Recipe } from "../recipe";
import { systems } from "../systems";
import { hostImage } from "./debian";

const host = hostImage(systems[0]);

/** Debian's `radvd`, which sends IPv6 router advertisements. It needs only the C library, so it runs on all of the lab's systems. */
export const radvd: Recipe = {
  name: "radvd",
  inputs: ["build/recipes/radvd.ts", "build/hostApt.ts"],
  needs: [host],
  usual: 10,
  async build(context) {
    const { apt, archives } = await hostApt(context, context.of(host));
    await apt("install", "--download-only", "--no-install-recommends", "radvd");
    const root = path.join(context.scratch, "root");
    for (const name of readdirSync(archives).filter((one) => one.startsWith("radvd_"))) {
      await context.run("dpkg-deb", ["--extract", path.join(archives, name), root]);
    }
    copyFileSync(path.join(root, "usr/sbin/radvd"), path.join(context.out, "radvd"));
  },
};
