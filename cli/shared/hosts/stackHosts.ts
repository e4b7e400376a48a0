import type { ClusterLock } from "../../../components/lock/clusterLock";
import { lockHostsOf } from "../../../components/lock/lockHosts";
import { formatGuard, programOf } from "../../../components/programs/bundle";
import { ownOutput } from "../../../components/programs/ownOutput";
import { asRoot, installedStep } from "../../../components/programs/stepCommand";
import { StackAccess } from "../../../components/ssh/stackAccess";
import {
  steps,
  type InspectionStep,
  type Step,
  type StepParameters,
} from "../../../components/steps/steps";
import { assignments } from "../../../components/text/assignments";
import { loginOf, type SshLogin } from "../../../config/facts/logins";
import type { Role } from "../../../config/facts/topology";
import { missingSshAgent } from "../../../config/sources/sshAgent";
import type { Stack } from "../project/stack";
import { Failure, TimedOut, Unreachable } from "../terminal/failure";
import { endingSignals } from "../terminal/signals";
import { lockForCommand } from "./commandLock";
import { attachSsh, loginsAtOnce, runSsh } from "./sshClient";

/** Groups of hosts that can be asked at the same time. */
export function groupsOf<T>(hosts: readonly T[]): readonly (readonly T[])[] {
  const size = loginsAtOnce;
  return hosts.flatMap((_, i) => (i % size === 0 ? [hosts.slice(i, i + size)] : []));
}

/** Runs steps on a stack's hosts by SSH, with the stack's key, and the host keys that it knows. */
export class StackHosts {
  private readonly access: StackAccess;
  private clusterLock: ClusterLock | undefined;

  /**
   * @param advice what to tell the user if a signal, such as Ctrl-C, ends this process.
   * @throws Failure if the stack needs an SSH agent, and there is none.
   */
  constructor(
    private readonly stack: Pick<Stack, "settings" | "sshPrivateKey">,
    advice = "",
  ) {
    const noAgent = stack.settings.spec.ssh.agent ? missingSshAgent() : undefined;
    if (noAgent !== undefined) throw new Failure(noAgent);
    this.access = new StackAccess(stack.settings, stack.sshPrivateKey);
    process.once("exit", () => this.access.remove());
    for (const signal of endingSignals) {
      process.once(signal, () => {
        process.stderr.write(advice);
        process.exit(130);
      });
    }
  }

  /**
   * Takes the cluster's lock, until this process ends. If it is lost, no further disturbance of a host begins.
   *
   * @param operation the command, such as `kubeadm-ha maintenance`.
   * @throws Failure if another operation is under way.
   */
  async lock(operation: string): Promise<ClusterLock> {
    const hosts = lockHostsOf(this.stack.settings, this.stack.sshPrivateKey);
    this.clusterLock = await lockForCommand(operation, () => hosts);
    return this.clusterLock;
  }

  /**
   * Runs an installed step.
   *
   * @param timeLimit ends the wait for the host. Default: until the step ends.
   * @returns what it printed.
   * @throws Failure with the step's message, or Unreachable with ssh's.
   */
  run<S extends Step>(
    host: string,
    step: S,
    parameters: StepParameters[S],
    timeLimit?: AbortSignal,
  ): Promise<string> {
    const command = installedStep(step, this.loginOf(host).user);
    // `run` evaluates its input, so the guard works with the scripts of any release.
    return this.capture(host, step, command, inputOf(parameters) + formatGuard(), timeLimit);
  }

  /** Runs a step that brings its own program. */
  inspect<S extends InspectionStep>(
    host: string,
    step: S,
    parameters: StepParameters[S],
    timeLimit: AbortSignal,
  ): Promise<string> {
    const { command, input } = this.inspection(host, step, parameters);
    return this.capture(host, step, command, input, timeLimit);
  }

  /** Runs such a step with this process's outputs. Its standard input stays open until this process ends. @returns the exit status. */
  watch<S extends InspectionStep>(
    host: string,
    step: S,
    parameters: StepParameters[S],
  ): Promise<number> {
    const { command, input } = this.inspection(host, step, parameters);
    return attachSsh([...this.access.arguments(host), command], input);
  }

  /** Runs the step of a release. */
  handOver(parameters: StepParameters["hand-over"]): Promise<string> {
    return this.bring("hand-over", parameters.ROLE, parameters);
  }

  /** Runs the step that says what a host can download. A host of any role gets the scripts of a control plane for it. */
  readRoute(parameters: StepParameters["read-route"]): Promise<string> {
    return this.bring("read-route", "control-plane", parameters);
  }

  /** Runs the step that compares the cluster's objects. What it prints may have secrets. */
  compareObjects(parameters: StepParameters["compare-objects"]): Promise<string> {
    return this.bring("compare-objects", "control-plane", parameters);
  }

  /** Runs a step of a node's turn on a control plane. */
  runTurnStep<S extends "begin-turn" | "end-turn" | "preview-turns">(
    step: S,
    parameters: StepParameters[S],
  ): Promise<string> {
    return this.bring(step, "control-plane", parameters);
  }

  /**
   * Runs a line of shell as the login user, or that user's shell if it is empty, with this process's input and outputs.
   *
   * @returns the exit status.
   */
  logIn(host: string, command: string): Promise<number> {
    const terminal = process.stdin.isTTY && process.stdout.isTTY ? "-t" : "-T";
    return attachSsh([
      terminal,
      ...this.access.arguments(host),
      ...(command === "" ? [] : [command]),
    ]);
  }

  /** Runs a step with the scripts of this release, whichever the host has. */
  private bring(step: Step, role: Role, parameters: { HOST_NAME: string }): Promise<string> {
    const { HOST_NAME: host } = parameters;
    const command = `${asRoot(step, this.loginOf(host).user)} bash -s`;
    // In other locales, bash is slow with long texts.
    const input = `LC_ALL=C\n${inputOf(parameters)}${programOf(step, role)}`;
    return this.capture(host, step, command, input, undefined);
  }

  private inspection(
    host: string,
    step: InspectionStep,
    parameters: object,
  ): { readonly command: string; readonly input: string } {
    const command = `${asRoot(step, this.loginOf(host).user)} bash -s`;
    return { command, input: inputOf(parameters) + programOf(step) };
  }

  private async capture(
    host: string,
    step: Step,
    command: string,
    input: string,
    timeLimit: AbortSignal | undefined,
  ): Promise<string> {
    if (steps[step].disturbs) await this.clusterLock?.confirm();
    const args = [...this.access.arguments(host), command];
    const { code, stdout: printed, stderr } = await runSsh(args, input, timeLimit);
    const stdout = ownOutput(printed);
    if (code === 0) return stdout;
    const message = stderr.trim() || `${step} ended with ${code}`;
    if (code === 255 && timeLimit?.aborted === true) {
      const hasBegun = printed !== "";
      throw new TimedOut(
        `${host}: ${hasBegun ? "" : "cannot connect by SSH: "}${message}`,
        hasBegun,
      );
    }
    if (code === 255) throw new Unreachable(`${host}: cannot connect by SSH: ${message}`);
    // `timeout` finds no such program.
    if (code === 127)
      throw new Failure(`${host}: kubeadm-ha is not installed there\n  fix: run \`pulumi up\``);
    if (message.includes(`/steps/${step}.sh: No such file`))
      throw new Failure(
        `${host}: has the scripts of an older kubeadm-ha\n  fix: run \`pulumi up\``,
      );
    throw new Failure(message.includes(`${host}: `) ? message : `${host}: ${message}`, stdout);
  }

  private loginOf(host: string): SshLogin {
    return loginOf(this.stack.settings, host);
  }
}

function inputOf(parameters: object): string {
  return assignments(parameters as Record<string, string>);
}
