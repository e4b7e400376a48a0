import { existsSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import path from "node:path";

import { shellLine } from "../../../../cli/shared/terminal/commandFor";
import { ensure, type Recipe } from "../../../../lab/build/recipe";
import { helm } from "../../../../lab/build/recipes/helm";
import { releasePrograms } from "../../../../lab/build/recipes/releasePrograms";
import { currentReleases } from "../../../../lab/build/versions";
import { checkout } from "../../../../lab/lab";
import { lines } from "../../../../lab/output";
import { attempt } from "../../../../lab/process";
import { productCommand } from "../../../../lab/pulumi";
import type { Suite } from "../suite/suite";

/** A user with kubectl and helm on this machine, in a project that has the checkout as its kubeadm-ha. */
export class LocalReader {
  readonly project: string;

  constructor(private readonly suite: Suite) {
    this.project = path.join(suite.lab.directory, "project");
  }

  /** Puts the programs on this process's PATH, where Pulumi finds helm too. @param further the recipes of other programs. */
  async install(...further: readonly Recipe[]): Promise<void> {
    const kubernetes = releasePrograms(currentReleases[0]);
    const built = await ensure([helm, kubernetes, ...further], lines());
    const folders = [...built.values()].flatMap((folder) => [folder, path.join(folder, "bin")]);
    process.env["PATH"] = [...folders, process.env["PATH"]].join(":");
    // The stack file of kept hosts names files of the project.
    if (process.env["KUBEADM_HA_KEEP"] === "1" && existsSync(this.project)) return;
    await attempt("rm", ["-rf", this.project]);
    mkdirSync(path.join(this.project, "node_modules"), { recursive: true });
    symlinkSync(checkout, path.join(this.project, "node_modules/kubeadm-ha"));
  }

  /** Gets the kubeconfig of today's cluster. */
  async logIn(): Promise<void> {
    const kubeconfig = await this.suite.stackOutput<string>("kubeconfig");
    writeFileSync(path.join(this.project, "kubeconfig"), kubeconfig, { mode: 0o600 });
  }

  /** Runs commands of the manual in one shell. @returns their output. @throws if one fails. */
  async run(...commands: readonly string[]): Promise<string> {
    const { program, args, options } = await productCommand(this.suite.lab, "NAME", ["WORDS"]);
    const call = shellLine([program, ...args]).replace("NAME WORDS", '"${@:2}"');
    const script = [`npx() { (cd ${shellLine([checkout])} && ${call}); }`, ...commands].join("\n");
    const { code, stdout, stderr } = await attempt("bash", ["-euo", "pipefail", "-c", script], {
      cwd: this.project,
      env: { ...options.env, KUBECONFIG: path.join(this.project, "kubeconfig") },
      timeout: 600,
    });
    if (code === 0) return stdout;
    throw new Error(`${commands.join("\n")}\nended with ${code}:\n${stdout}${stderr}`);
  }
}
