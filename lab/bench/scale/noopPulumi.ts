import { mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import path from "node:path";

import { goBuild } from "../../build/go";
import { ensure, type Recipe } from "../../build/recipe";
import type { Lab } from "../../lab";
import { lines } from "../../output";
import { pulumiEnvironment } from "../../toolchain/environment";
import { homeWithPlugins } from "../../toolchain/home";
import { toolchainVersions } from "../../toolchain/versions";

const source = "toolchain/command";

/** The command plugin that accepts every resource and runs nothing. */
const noop: Recipe = {
  name: "pulumi-plugin-command-noop",
  inputs: ["build/go.ts", source],
  parameters: { version: toolchainVersions.command },
  usual: 60,
  build: (context) =>
    goBuild(context, {
      module: source,
      package: "./internal/noop",
      output: "command",
      variables: { "main.version": toolchainVersions.command },
    }),
};

/** A $PULUMI_HOME like the lab's, but with the plugin that runs nothing. @returns variables for Pulumi. */
export async function noopEnvironment(lab: Lab): Promise<Record<string, string>> {
  const { env } = await pulumiEnvironment();
  const directories = await ensure([noop], lines());
  const program = path.join(directories.get(noop.name) ?? "", "command");
  const home = path.join(lab.directory, "pulumi-home-noop");
  const plugins = path.join(home, "plugins");
  homeWithPlugins(home, path.join(env["PULUMI_HOME"] ?? "", "plugins"));
  const name = `resource-command-v${toolchainVersions.command}`;
  const link = path.join(plugins, name, "pulumi-resource-command");
  rmSync(link, { force: true });
  mkdirSync(path.dirname(link), { recursive: true });
  symlinkSync(program, link);
  return { PULUMI_HOME: home };
}

/** A search path whose `ssh` reads its input and connects nowhere. A run sends the add-ons' manifests with that program. */
export async function noopSsh(lab: Lab): Promise<Record<string, string>> {
  const { env } = await pulumiEnvironment();
  const folder = path.join(lab.directory, "ssh-noop");
  mkdirSync(folder, { recursive: true });
  writeFileSync(path.join(folder, "ssh"), "#!/bin/sh\ncat >/dev/null\n", { mode: 0o755 });
  return { PATH: [folder, env["PATH"]].join(path.delimiter) };
}
