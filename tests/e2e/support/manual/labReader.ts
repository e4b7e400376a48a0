import { attempt, type Result } from "../../../../lab/process";
import { productCommand } from "../../../../lab/pulumi";
import { readStack } from "../../../../lab/stack";
import { eventually } from "../eventually";
import type { Suite } from "../suite/suite";
import { sshFunction } from "./reader";

/** Follows commands of the manual with the lab's Pulumi and the checkout's kubeadm-ha. Unlike `Reader`, it needs no installed package. */
export class LabReader {
  constructor(private readonly suite: Suite) {}

  /** Runs a call of kubeadm-ha, kubectl or `pulumi up`, or else a script. @returns its output. @throws if it fails. */
  async run(command: string): Promise<string> {
    if (command === "pulumi up") return (await this.suite.pulumiUp()).output;
    if (command.startsWith("kubectl ")) return this.suite.kubectl(command.slice("kubectl ".length));
    const { code, stdout, stderr } = await this.attempt(command);
    if (code !== 0) throw new Error(`${command}\nended with ${code}:\n${stdout}${stderr}`);
    return stdout;
  }

  /** Runs a call of `status`, which must find the cluster healthy. Without `--wait`, a busy machine gets a minute for that. */
  healthy(command: string): Promise<void> {
    return eventually(command.includes("--wait") ? 0 : 60, async () => {
      // A cluster that does not recover must leave time for the other tests.
      const printed = await this.run(command.replace(/--wait \S+/, "--wait 3m"));
      expect(printed).toContain(`${this.suite.lab.stack} is healthy`);
    });
  }

  /** The hosts of the suite that a command of the form `for host in …` names. */
  hostsIn(command: string): string[] {
    const own = readStack(this.suite.lab).hosts.map(({ name }) => name);
    const named = /^for host in (.+?);/.exec(command)?.[1]?.replace("lb1", "lb").split(" ") ?? [];
    return named.filter((name) => own.includes(name));
  }

  private async attempt(command: string): Promise<Result> {
    if (command.includes("192.168."))
      throw new Error(`this command still has an address of the manual's example: ${command}`);
    if (command.startsWith("npx kubeadm-ha ")) {
      const [name = "", ...args] = command.split(" ").slice(2);
      const call = await productCommand(this.suite.lab, name, args);
      return attempt(call.program, call.args, call.options);
    }
    const own = command.replace(
      /^for host in .+?;/,
      `for host in ${this.hostsIn(command).join(" ")};`,
    );
    return attempt("bash", ["-euo", "pipefail", "-c", `${sshFunction(this.suite)}\n${own}`]);
  }
}
