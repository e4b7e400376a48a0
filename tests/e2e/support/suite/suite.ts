import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";

import yaml from "js-yaml";

import { containerName, listHosts } from "../../../../lab/hosts/containers";
import { removeHosts, surplusHosts } from "../../../../lab/hosts/fleet";
import { removeHost } from "../../../../lab/hosts/machine";
import { checkout, openLab, type Lab } from "../../../../lab/lab";
import {
  debianByDefault,
  machinesFile,
  readMachines,
  type Machines,
} from "../../../../lab/machines";
import { lines } from "../../../../lab/output";
import { attempt, type Result, type RunOptions } from "../../../../lab/process";
import { pulumi } from "../../../../lab/pulumi";
import { readStack } from "../../../../lab/stack";
import { dropState } from "../../../../lab/state";
import { prepareHosts } from "../../../../lab/up";
import { fail, succeed, type PulumiRun } from "./pulumiRun";
import {
  committed,
  hostEntry,
  read,
  save,
  type Edit,
  type HostEntry,
  type Origin,
} from "./stackFile";

/** All stacks of scenarios have this name, or begin with it and a hyphen. */
const prefix = "e2e";

/** Written by markFailure.mjs after a scenario with a failure, which may have left its cluster in any state. */
const failureMark = path.join(checkout, ".lab", "scenario-failed");

/** Suites whose hosts remain when another suite creates its own. Default: none. */
interface Beside {
  readonly beside?: readonly Suite[];
}

/** A stack for scenarios: its stack file, its hosts, runs of Pulumi, and its cluster. */
export class Suite {
  /** The lab of this stack, with its stack file under `.lab`. */
  readonly lab: Lab;

  /** @param shape how the committed stack file is reduced for all scenarios of this stack. Default: not at all. */
  constructor(
    readonly origin: Origin,
    private readonly shape: Edit = () => undefined,
  ) {
    const { stack } = origin;
    this.lab = openLab(stack, path.join(".lab", stack, `Pulumi.${stack}.yaml`));
  }

  /** The same hosts, with the program, the stack file and the state of a user's project. */
  inProject(root: string): Suite {
    const stackFile = path.join(root, `Pulumi.${this.lab.stack}.yaml`);
    return Object.assign(new Suite(this.origin), { lab: { ...this.lab, root, stackFile } });
  }

  /** Writes the stack file: the committed one in this stack's shape, with an edit. */
  writeStackFile(edit: Edit = () => undefined): void {
    const stack = committed(this.origin);
    this.shape(stack);
    edit(stack);
    save(this.lab.stackFile, stack);
    this.ensureMachines();
  }

  /** Edits the stack file as it is, with what a command has written into it. */
  editStackFile(edit: Edit): void {
    const stack = read(this.lab.stackFile);
    edit(stack);
    save(this.lab.stackFile, stack);
  }

  /** Configures the machines of hosts that are created from now on. They run Debian 12 unless a system is named. */
  writeMachines(machines: Machines = {}): void {
    mkdirSync(this.lab.directory, { recursive: true });
    writeFileSync(machinesFile(this.lab), yaml.dump(debianByDefault(machines)));
  }

  /** Without a machines file the lab would choose its own default system. */
  private ensureMachines(): void {
    this.writeMachines(readMachines(this.lab));
  }

  /** An entry for another host in the stack file. @param last the last part of its address. */
  hostEntry(name: string, last: number): HostEntry {
    return hostEntry(this.origin, name, last);
  }

  /** The address of a host of the stack file. */
  addressOf(name: string): string {
    const found = readStack(this.lab).hosts.find((host) => host.name === name);
    if (found === undefined) throw new Error(`${this.lab.stack} has no host ${name}`);
    return found.address;
  }

  /** Replaces all hosts by new machines. */
  async freshHosts(options: Beside = {}): Promise<void> {
    await this.removeHosts();
    await this.addHosts(options);
  }

  /**
   * Creates the hosts of the stack file that do not exist yet. Removes those of other suites, because two clusters at the same time
   * are slow; `KUBEADM_HA_KEEP=1` keeps them.
   */
  async addHosts({ beside = [] }: Beside = {}): Promise<void> {
    await this.removeOthers(beside);
    this.ensureMachines();
    await prepareHosts(this.lab, { takeOver: true }, lines());
  }

  /** Removes the hosts that are not in the stack file any more. */
  async removeSurplus(): Promise<void> {
    await Promise.all((await surplusHosts(this.lab, readStack(this.lab))).map(removeHost));
  }

  /** Removes all hosts and Pulumi's state. */
  async removeHosts(): Promise<void> {
    await removeHosts(this.lab, true, () => undefined);
    dropState(this.lab);
    rmSync(failureMark, { force: true });
  }

  private async removeOthers(beside: readonly Suite[]): Promise<void> {
    if (process.env["KUBEADM_HA_KEEP"] === "1") return;
    const kept = [this, ...beside].map(({ lab }) => lab.stack);
    const stacks = new Set((await listHosts()).map(({ stack }) => stack));
    for (const stack of stacks) {
      const ofScenarios = stack === prefix || stack.startsWith(`${prefix}-`);
      if (!ofScenarios || kept.includes(stack)) continue;
      const other = openLab(stack);
      await removeHosts(other, true, () => undefined);
      dropState(other);
    }
  }

  /** Creates or updates the cluster of the committed stack file, so that each scenario can also run alone. */
  async ensureCluster(edit?: Edit): Promise<void> {
    if (existsSync(failureMark)) await this.removeHosts();
    this.writeStackFile(edit);
    await this.addHosts();
    await this.pulumiUp();
    await this.removeSurplus();
  }

  /** Makes sure that there is a cluster: the one of an earlier scenario, else that of the committed stack file. */
  async ensureAnyCluster(edit?: Edit): Promise<void> {
    const isThere = (await listHosts()).some(({ stack }) => stack === this.lab.stack);
    if (isThere && !existsSync(failureMark)) await this.pulumiUp();
    else await this.ensureCluster(edit);
  }

  /** `pulumi up` without prompts. @throws with Pulumi's output if it fails. */
  pulumiUp(flags: readonly string[] = []): Promise<PulumiRun> {
    return succeed(this.lab, ["up", "--yes", "--skip-preview", ...flags]);
  }

  /** `pulumi up` that must fail. @returns its output. @throws if it succeeds. */
  failingUp(flags: readonly string[] = []): Promise<string> {
    return fail(this.lab, ["up", "--yes", "--skip-preview", ...flags]);
  }

  /** `pulumi destroy` without prompts. @throws with Pulumi's output if it fails. */
  pulumiDestroy(): Promise<PulumiRun> {
    return succeed(this.lab, ["destroy", "--yes", "--skip-preview"]);
  }

  /** `pulumi destroy` that must fail. @returns its output. @throws if it succeeds. */
  failingDestroy(flags: readonly string[] = []): Promise<string> {
    return fail(this.lab, ["destroy", "--yes", "--skip-preview", ...flags]);
  }

  /**
   * `pulumi preview`. @throws with Pulumi's output if it fails.
   *
   * @param edit a change of the stack file for this preview only.
   */
  async pulumiPreview(flags: readonly string[] = [], edit?: Edit): Promise<PulumiRun> {
    const kept = read(this.lab.stackFile);
    if (edit !== undefined) this.editStackFile(edit);
    try {
      return await succeed(this.lab, ["preview", ...flags]);
    } finally {
      save(this.lab.stackFile, kept);
    }
  }

  /** A stack output, secret or not. */
  async stackOutput<T>(name: string): Promise<T> {
    const result = await pulumi(this.lab, ["stack", "output", "--json", "--show-secrets"]);
    return (JSON.parse(result.stdout) as Record<string, T>)[name] as T;
  }

  /** Runs a command as root on a host without SSH, so that it does not count as a login. */
  async onHost(
    host: string,
    command: string,
    options: Pick<RunOptions, "input" | "timeout" | "onLine"> = {},
  ): Promise<Result> {
    const container = containerName(this.lab.stack, host);
    const args = ["exec", "--interactive", container, "bash", "-c", command];
    return attempt("podman", args, { timeout: 120, ...options });
  }

  /** The same. @returns the command's output. @throws if it fails. */
  async outputOf(host: string, command: string, input?: string): Promise<string> {
    const result = await this.onHost(host, command, input === undefined ? {} : { input });
    if (result.code !== 0) {
      throw new Error(
        `${host}: ${command}\nended with ${result.code}:\n${result.stdout}${result.stderr}`,
      );
    }
    return result.stdout.trim();
  }

  /** The number of SSH logins on each host since its boot, from its journal. */
  async sshLoginsOf(hosts: readonly string[]): Promise<Record<string, number>> {
    const count = "journalctl --boot --no-pager -t sshd | grep -c 'Accepted publickey' || true";
    const counts = await Promise.all(hosts.map((host) => this.outputOf(host, count)));
    return Object.fromEntries(hosts.map((host, i) => [host, Number(counts[i] ?? 0)]));
  }

  /** Runs kubectl as the administrator on a control plane. */
  async kubectl(
    args: string,
    options: { readonly on?: string; readonly input?: string } = {},
  ): Promise<string> {
    const command = `kubectl --kubeconfig /etc/kubernetes/admin.conf --request-timeout=20s ${args}`;
    return this.outputOf(options.on ?? "cp1", command, options.input);
  }
}
