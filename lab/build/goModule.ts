import path from "node:path";

import { z } from "zod";

import { capture } from "../process";

/**
 * The read-only folder with the sources of a Go module, which is downloaded if it is missing.
 *
 * @param folder the absolute path of a folder whose go.mod and go.sum pin the module.
 */
export async function moduleSources(folder: string, module: string): Promise<string> {
  const said = await capture("go", ["mod", "download", "-json", module], {
    cwd: folder,
    env: { GOFLAGS: "", GOWORK: "off", GO111MODULE: "on" },
    timeout: 600,
  });
  return path.resolve(z.object({ Dir: z.string() }).parse(JSON.parse(said)).Dir);
}
