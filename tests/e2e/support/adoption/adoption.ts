import { mkdirSync } from "node:fs";

import type { Result } from "../../../../lab/process";
import { readStack } from "../../../../lab/stack";
import { stateDirectory } from "../../../../lab/state";
import { Project } from "../suite/project";
import type { Suite } from "../suite/suite";

/** A user who installs the package in an empty folder, and takes a suite's cluster over from there. */
export class Adoption {
  readonly project = new Project();
  /** Runs Pulumi in the project. The hosts are those of the suite, whose own stack file still describes their machines. */
  readonly stack: Suite;

  constructor(private readonly suite: Suite) {
    this.stack = suite.inProject(this.project.folder);
  }

  /** Runs `kubeadm-ha adopt` for the first control plane, and accepts any exit status. */
  adopt(...flags: string[]): Promise<Result> {
    return this.kubeadmHa("adopt", ...this.login(), "--stack", this.suite.lab.stack, ...flags);
  }

  /** The same for `kubeadm-ha convert`, whose output it logs. */
  async convert(...flags: string[]): Promise<Result> {
    const result = await this.kubeadmHa("convert", ...this.login(), ...flags);
    console.log(`${result.stdout}${result.stderr}`);
    return result;
  }

  private login(): string[] {
    const { user, privateKeyFile, hosts } = readStack(this.suite.lab);
    const first = hosts.find(({ role }) => role === "controlPlane")?.address ?? "";
    return [`${user}@${first}`, "--ssh-key", privateKeyFile, "--yes"];
  }

  /** Runs a command of the installed package, and accepts any exit status. */
  kubeadmHa(...args: string[]): Promise<Result> {
    return this.project.kubeadmHa(args, { env: this.backend() });
  }

  /** The text of the project's stack file. */
  stackFile(): string {
    return this.project.read(`Pulumi.${this.suite.lab.stack}.yaml`);
  }

  /** Runs `pulumi config` for the stack. */
  async config(...args: string[]): Promise<void> {
    const all = ["config", ...args, "--stack", this.suite.lab.stack];
    await this.project.pulumi(all, { env: this.backend() });
  }

  /** Expects that `status` finds the cluster healthy, and that `drift` finds nothing. */
  async expectContent(): Promise<void> {
    for (const command of ["status", "drift"]) {
      const { code, stdout, stderr } = await this.kubeadmHa(command);
      if (code !== 0) throw new Error(`${command} ended with ${code}:\n${stdout}${stderr}`);
    }
  }

  /** Removes the project and the hosts. `KUBEADM_HA_KEEP=1` keeps both. */
  async remove(): Promise<void> {
    this.project.remove();
    if (process.env["KUBEADM_HA_KEEP"] !== "1") await this.suite.removeHosts();
  }

  /** The variables with which a command in the project finds the stack's state. */
  backend(): Record<string, string> {
    const folder = stateDirectory(this.stack.lab);
    mkdirSync(folder, { recursive: true });
    return { PULUMI_BACKEND_URL: `file://${folder}` };
  }
}
