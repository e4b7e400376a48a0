// The hooks that Pulumi calls before a Command connects to its host, and after the connection has failed. "The plugin" is the provider of
// @pulumi/command, which makes the connections.
import { AsyncResource } from "node:async_hooks";
import { setTimeout as pause } from "node:timers/promises";

import * as pulumi from "@pulumi/pulumi";

import { missingSshAgent } from "../../config/sources/sshAgent";
import type { Step } from "../steps/steps";
import { connectionFailure, isRetryable, type SshHost } from "./connectionFailure";
import { firstContact, type RecentContacts } from "./firstContact";

/** The host and the step of a Command, for messages. "upload" and "host-key" stand for resources that connect without running a step. */
export interface StepOnHost {
  readonly host: SshHost;
  readonly step: Step | "upload" | "host-key";
}

interface TrackedCommand extends StepOnHost {
  /** When the plugin began to connect, in milliseconds since 1970. */
  connectingSince?: number;
}

/**
 * Connections are retried for a minute. A host behind a jump host may still be booting. And a jump host rejects some connections when many
 * arrive at the same time (sshd's MaxStartups).
 */
const retryMilliseconds = 60_000;

/**
 * The two hooks that all Commands of a cluster share. `before` waits until the SSH server answers, and gives up after a while; the plugin
 * itself would wait forever. `onError` retries a failed connection if that may help, and otherwise explains why the host cannot be reached.
 * A step whose script has started is never retried.
 */
export class ConnectionHooks {
  /** A check that runs before each step, and fails the step by throwing. `beforeEachStep` in hooks.ts sets it. */
  guard?: (step: StepOnHost["step"]) => Promise<void>;

  private readonly commands = new Map<string, TrackedCommand>();
  /** The recent checks of SSH servers, which `firstContact` reuses. */
  private readonly contacts: RecentContacts = new Map();
  private before?: pulumi.ResourceHook[];
  private onError?: pulumi.ErrorHook[];

  /** @param cluster the name of the cluster's component. */
  constructor(private readonly cluster: string) {}

  /**
   * Returns the hooks for a Command.
   *
   * @param name the Command's logical name.
   * @param hasDelete whether the Command has a `delete` script. Such a Command gets no error hook: Pulumi may run a deletion without this
   *   program, and would then fail because the hook is missing.
   */
  of(name: string, command: StepOnHost, hasDelete: boolean): pulumi.ResourceHookBinding {
    this.commands.set(name, { ...command });
    // Pulumi accepts each name of a hook only once. So both hooks are created for the first Command, and look each Command up by its name.
    this.before ??= [
      new pulumi.ResourceHook(`kubeadm-ha-contact-${this.cluster}`, async (args) => {
        const command = this.commands.get(args.name);
        if (command === undefined) return;
        requireAgent(command);
        await this.guard?.(command.step);
        await beforeConnecting(command, this.contacts);
      }),
    ];
    this.onError ??= [
      new pulumi.ErrorHook(
        `kubeadm-ha-connection-${this.cluster}`,
        // `bind` keeps the present async context. If kubeadm-ha runs as a Pulumi component provider, `pulumi.log` only works there.
        AsyncResource.bind((args: pulumi.ErrorHookArgs) =>
          afterError(this.commands.get(args.name), args.errors),
        ),
      ),
    ];
    const { before, onError } = this;
    return { beforeCreate: before, beforeUpdate: before, ...(!hasDelete && { onError }) };
  }
}

/** Fails if the login needs an SSH agent, and there is none. The validation leaves this out, because a preview needs no login. */
function requireAgent({ host, step }: StepOnHost): void {
  const noAgent = host.usesAgent === true ? missingSshAgent() : undefined;
  if (noAgent !== undefined) throw new Error(`${host.name}: ${step}: ${noAgent}`);
}

async function beforeConnecting(command: TrackedCommand, contacts: RecentContacts): Promise<void> {
  const { host, step } = command;
  try {
    // This waits for the SSH server that the plugin connects to first: the jump host (`bastion`), or else the host itself.
    await firstContact(host.bastion ?? host.login, contacts);
  } catch (error) {
    const message = String(error);
    throw new Error(connectionFailure(host, step, message) ?? message);
  }
  command.connectingSince = Date.now();
}

/**
 * Returns whether the plugin tries to connect again. If not, this logs why the connection has failed.
 *
 * @param errors the errors of all attempts, the newest first.
 */
async function afterError(
  command: TrackedCommand | undefined,
  errors: readonly string[],
): Promise<boolean> {
  const [error = ""] = errors;
  if (command === undefined) return false;
  if (isRetryable(error) && Date.now() - (command.connectingSince ?? 0) < retryMilliseconds) {
    // The pause grows, because Pulumi prints a warning for every attempt.
    await pause(errors.length * 1000);
    return true;
  }
  const text = connectionFailure(command.host, command.step, error);
  // The message is logged without a resource. With a resource, `log.error` would wait for its URN, which a failed resource never gets.
  if (text !== undefined) await pulumi.log.error(text);
  return false;
}
