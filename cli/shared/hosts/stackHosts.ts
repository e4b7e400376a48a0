// How the commands of `kubeadm-ha` reach the hosts of an existing stack.
import type { Writable } from "node:stream";

import type { ClusterLock } from "../../../components/lock/clusterLock";
import { lockHostsOf } from "../../../components/lock/lockHosts";
import { ownBytes, ownOutput } from "../../../components/programs/ownOutput";
import { stepCall } from "../../../components/programs/stepCommand";
import { StackAccess } from "../../../components/ssh/stackAccess";
import {
  steps,
  type InspectionStep,
  type Step,
  type StepWith,
  type Values,
} from "../../../components/steps/steps";
import { Failure } from "../../../config/common/failure";
import { loginOf } from "../../../config/sources/logins";
import { missingSshAgent } from "../../../config/sources/sshAgent";
import type { Stack } from "../project/stack";
import { endingSignals } from "../terminal/signals";
import { lockForCommand } from "./commandLock";
import { attachSsh, runSsh, runSshBlocking, startSsh } from "./sshClient";
import { stackStepFailure } from "./stepFailure";

/** A call of a step as `pulumi up` made it, read from Pulumi's state. */
export interface RecordedCall {
  /** The step's name, for messages. */
  readonly step: string;
  readonly command: string;
  readonly input: string;
}

/** A running step whose input and output are streams. */
export interface StepStream {
  readonly input: Writable;
  readonly output: AsyncIterable<Buffer>;
  /** Resolves with the step's failure, or with `undefined` if the step has succeeded or was stopped. */
  readonly failure: Promise<Failure | undefined>;
  /** Closes the connection. */
  stop(): void;
}

/** Runs steps on a stack's hosts by SSH, with the stack's private key and the host keys that the stack knows. */
export class StackHosts {
  /** Keeps ssh's temporary files, which are known_hosts and perhaps a copy of the key, and builds ssh's arguments for a host. */
  private readonly access: StackAccess;
  private clusterLock: ClusterLock | undefined;

  /**
   * @param adviceAfterCtrlC what to tell the user if a signal, such as Ctrl-C, ends this process.
   * @throws Failure if the stack needs an SSH agent, and there is none.
   */
  constructor(
    private readonly stack: Pick<Stack, "settings" | "sshPrivateKey">,
    { adviceAfterCtrlC = "" } = {},
  ) {
    const noAgent = stack.settings.spec.ssh.agent ? missingSshAgent() : undefined;
    if (noAgent !== undefined) throw new Failure(noAgent);
    this.access = new StackAccess(stack.settings, stack.sshPrivateKey);
    process.once("exit", () => this.access.remove());
    for (const signal of endingSignals) {
      // Unlike a death by signal, `process.exit` runs the exit listeners. 130 is the usual exit code after Ctrl-C. The listener is added
      // with `on`, not `once`. Otherwise a second signal during `runAtExit` would kill the process before ssh's files are deleted.
      process.on(signal, () => {
        process.stderr.write(adviceAfterCtrlC);
        process.exit(130);
      });
    }
  }

  /** The file with the stack's private key, which exists until this process ends; `undefined` with an SSH agent. */
  get keyFile(): string | undefined {
    return this.access.key;
  }

  /**
   * Takes the cluster's lock until this process ends. If the lock is lost, steps that disturb a host are refused.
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
   * Runs a step on a host.
   *
   * @param timeLimit ends the wait for the host. Default: until the step ends.
   * @returns the step's standard output.
   * @throws Failure with the step's message, or with ssh's.
   */
  async run<S extends Step>(
    host: string,
    step: S,
    values: Values<S>,
    timeLimit?: AbortSignal,
  ): Promise<string> {
    if (steps[step].disturbs) await this.clusterLock?.confirm();
    return this.call(host, { step, ...stepCall(this.account(host), step, values) }, timeLimit);
  }

  /** Starts a step whose input or output is too large for {@link run}. */
  stream<S extends StepWith<{ program: "stream" }>>(
    host: string,
    step: S,
    values: Values<S>,
  ): StepStream {
    const { command, input } = stepCall(this.account(host), step, values);
    const { child, ended } = startSsh([...this.access.arguments(host), command]);
    child.stdin.write(input);
    return {
      input: child.stdin,
      output: ownBytes(child.stdout),
      failure: ended.then((result) =>
        result.code === 0 || child.killed
          ? undefined
          : stackStepFailure(host, step, { ...result, stdout: "" }),
      ),
      stop: () => void child.kill(),
    };
  }

  /**
   * Tries a short step when this process ends, as after Ctrl-C. A failure is not reported.
   *
   * @returns a function that cancels the step.
   */
  runAtExit<S extends Step>(host: string, step: S, values: Values<S>): () => void {
    const run = (): void => {
      const { command, input } = stepCall(this.account(host), step, values);
      runSshBlocking([...this.access.arguments(host), command], input);
    };
    // This listener must run before the one that deletes ssh's key and known_hosts files.
    process.prependOnceListener("exit", run);
    return () => void process.off("exit", run);
  }

  /** Runs a step again, exactly as `pulumi up` called it. Returns and throws as {@link run} does. */
  async repeat(host: string, recorded: RecordedCall): Promise<string> {
    await this.clusterLock?.confirm();
    return this.call(host, recorded);
  }

  /**
   * Runs a step that only reads, and shows its output as it comes. The step's input stays open until this process ends.
   *
   * @returns the exit code.
   */
  watch<S extends InspectionStep>(host: string, step: S, values: Values<S>): Promise<number> {
    // Other calls first print a line by which `ownOutput` finds the step's beginning. Here the user would see that line, so it is left out.
    const { command, input } = stepCall(this.account(host), step, values, { isMarked: false });
    return attachSsh([...this.access.arguments(host), command], input);
  }

  /**
   * Runs a shell command as the login user, attached to the user's terminal. An empty command opens a shell.
   *
   * @returns the exit code.
   */
  logIn(host: string, command: string): Promise<number> {
    // As in a plain `ssh`, the host gets a terminal (`-t`) only if the user has one.
    const terminal = process.stdin.isTTY && process.stdout.isTTY ? "-t" : "-T";
    const args = [terminal, ...this.access.arguments(host)];
    if (command !== "") args.push(command);
    return attachSsh(args);
  }

  private async call(
    host: string,
    { step, command, input }: RecordedCall,
    timeLimit?: AbortSignal,
  ): Promise<string> {
    const result = await runSsh([...this.access.arguments(host), command], input, timeLimit);
    if (result.code !== 0) throw stackStepFailure(host, step, result, timeLimit?.aborted);
    return ownOutput(result.stdout);
  }

  private account(name: string): { name: string; user: string } {
    return { name, user: loginOf(this.stack.settings, name).user };
  }
}
