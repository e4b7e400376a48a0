import { readFileSync } from "node:fs";
import path from "node:path";

import { checkout } from "../../../../lab/lab";
import { attempt } from "../../../../lab/process";
import { Suite } from "../suite/suite";
import { shellBlocks } from "./shellBlocks";

/** The README's commands for a stack that exists: from `pulumi preview` to the first use of kubectl. @throws if it has none. */
export function readmeCommands(): readonly string[] {
  const all = shellBlocks(readFileSync(path.join(checkout, "README.md"), "utf8")).flatMap(
    ({ commands }) => commands,
  );
  const first = all.indexOf("pulumi preview");
  const last = all.findIndex((command, i) => i > first && command.startsWith("kubectl "));
  if (first < 0 || last < 0)
    throw new Error("README.md has no `pulumi preview` with a kubectl after it");
  return all.slice(first, last + 1);
}

/**
 * Runs each of them in a new shell, with the lab's Pulumi and kubectl in place of the user's.
 *
 * @param home the folder for which `~` stands.
 * @returns what they have printed.
 * @throws if one fails.
 */
export async function followReadme({ lab }: Suite, home: string): Promise<string> {
  const functions = ["pulumi", "kubectl"].map(
    (name) => `${name}() { node lab/start.mjs ${name} --stack ${lab.stack} "$@"; }`,
  );
  let printed = "";
  for (const command of readmeCommands()) {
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
