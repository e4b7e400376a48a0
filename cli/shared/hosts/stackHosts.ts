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

/** A call of a step that Pulumi's state has. */
export interface RecordedCall {
  /** The step's name, for messages. */
  readonly step: string;
  readonly command: string;
  readonly input: string;
}

/** A step that reads or prints data. */
export interface StepStream {
  readonly input: Writable;
  readonly output: AsyncIterable<Buffer>;
  /** Resolves with the step's failure, or with `undefined` if the step has succeeded or was stopped. */
  readonly failure: Promise<Failure | undefined>;
  /** Closes the connection. */
  stop(): void;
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
      // The listener stays, so that a second signal during `runAtExit` does not leave the files behind.
      process.on(signal, () => {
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
   * Runs a step: see `stepCall`.
   *
   * @param timeLimit ends the wait for the host. Default: until the step ends.
   * @returns what it printed.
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
   * @returns a function that cancels it.
   */
  runAtExit<S extends Step>(host: string, step: S, values: Values<S>): () => void {
    const run = (): void => {
      const { command, input } = stepCall(this.account(host), step, values);
      runSshBlocking([...this.access.arguments(host), command], input);
    };
    // It comes before the listener that deletes the files which ssh needs.
    process.prependOnceListener("exit", run);
    return () => void process.off("exit", run);
  }

  /** Runs a step once more, exactly as a run has called it. It returns and throws as {@link run} does. */
  async repeat(host: string, recorded: RecordedCall): Promise<string> {
    await this.clusterLock?.confirm();
    return this.call(host, recorded);
  }

  /** Runs a step with this process's outputs. Its standard input stays open until this process ends. @returns the exit status. */
  watch<S extends InspectionStep>(host: string, step: S, values: Values<S>): Promise<number> {
    const { command, input } = stepCall(this.account(host), step, values, { isMarked: false });
    return attachSsh([...this.access.arguments(host), command], input);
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
