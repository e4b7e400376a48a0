import { readFileSync } from "node:fs";
import path from "node:path";

import { checkout } from "../../../../lab/lab";
import { attempt } from "../../../../lab/process";
import { passphrase } from "../../../../lab/pulumi";
import type { Project } from "../suite/project";
import { Suite } from "../suite/suite";
import { shellBlocks } from "./shellBlocks";

/** The commands below a heading of a page. @param page relative to the checkout. @throws if there are none. */
export function commandsBelow(page: string, heading: string): readonly string[] {
  const commands = shellBlocks(readFileSync(path.join(checkout, page), "utf8"))
    .filter((block) => block.heading === heading)
    .flatMap((block) => block.commands);
  if (commands.length === 0) throw new Error(`${page} has no commands below "${heading}"`);
  return commands;
}

/** A page's commands for a shell without a terminal, in which `init` and `adopt` cannot ask for the passphrase, and nobody types it. */
export function withLabPassphrase(commands: readonly string[]): string[] {
  const others = commands.filter((command) => !command.includes("read -rs PULUMI_CONFIG_"));
  const isAsked = others.length < commands.length;
  return [...(isAsked ? [`export PULUMI_CONFIG_PASSPHRASE=${passphrase}`] : []), ...others];
}

/** The commands for a clone's stack that exists: from `pulumi preview` to the first use of kubectl. @throws if there are none. */
export function cloneCommands(): readonly string[] {
  const page = "docs/reference/project.md";
  const all = commandsBelow(page, "Creating a cluster from a clone");
  const first = all.indexOf("pulumi preview");
  const last = all.findIndex((command, i) => i > first && command.startsWith("kubectl "));
  if (first < 0 || last < 0)
    throw new Error(`${page} has no \`pulumi preview\` with a kubectl after it`);
  return all.slice(first, last + 1);
}

/**
 * Runs each of them in a new shell, with the lab's Pulumi and kubectl in place of the user's.
 *
 * @param home the folder for which `~` stands.
 * @returns what they have printed.
 * @throws if one fails.
 */
export async function followInClone({ lab }: Suite, home: string): Promise<string> {
  const functions = ["pulumi", "kubectl"].map(
    (name) => `${name}() { node lab/start.mjs ${name} --stack ${lab.stack} "$@"; }`,
  );
  let printed = "";
  for (const command of cloneCommands()) {
    const script = [...functions, command.replaceAll("~/", `${home}/`)].join("\n");
    const { code, stdout, stderr } = await attempt("bash", ["-c", script], {
      cwd: checkout,
      env: { PULUMI_SKIP_CONFIRMATIONS: "true" },
      timeout: 600,
    });
    if (code !== 0) throw new Error(`${command}\nended with ${code}:\n${stdout}${stderr}`);
    printed += stdout + stderr;
  }
  return printed;
}

/**
 * Runs commands in one shell in a project's folder, and confirms what Pulumi asks.
 *
 * @returns their standard output.
 * @throws at the first one that fails.
 */
export function followIn(project: Project, commands: readonly string[]): Promise<string> {
  // The trace shows which command has failed.
  return project.output("bash", ["-euxc", commands.join("\n")], {
    env: { PULUMI_SKIP_CONFIRMATIONS: "true" },
  });
}
