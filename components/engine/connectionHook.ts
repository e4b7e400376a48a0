// The functions that Pulumi calls before a Command connects to its host, and after the connection has failed.
import { AsyncResource } from "node:async_hooks";
import { setTimeout as pause } from "node:timers/promises";

import * as pulumi from "@pulumi/pulumi";

import { missingSshAgent } from "../../config/sources/sshAgent";
import type { Step } from "../steps/steps";
import { connectionFailure, isRetryable, type SshHost } from "./connectionFailure";
import { firstContact, type RecentContacts } from "./firstContact";

/** The host and the step that a message about a Command names. */
export interface StepOnHost {
  readonly host: SshHost;
  readonly step: Step | "upload" | "host-key";
}

interface TrackedCommand extends StepOnHost {
  /** When the plugin began to connect, in milliseconds since 1970. */
  connectingSince?: number;
}

/**
 * Connections are retried for a minute, because a host behind a jump host may still boot, and because a jump host rejects some
 * connections when many arrive at the same time (MaxStartups).
 */
const retryMilliseconds = 60_000;

/**
 * The two hooks that all Commands of a cluster share. The first waits until the SSH server answers, because the plugin would wait without
 * a limit. The second retries a failed connection if that may help, or explains why the host cannot be reached. A step that has begun is
 * never retried.
 */
export class ConnectionHooks {
  /** A check that runs before each step, and fails the step by throwing. `beforeEachStep` in hooks.ts sets it. */
  guard?: (step: StepOnHost["step"]) => Promise<void>;

  private readonly commands = new Map<string, TrackedCommand>();
  private readonly contacts: RecentContacts = new Map();
  private before?: pulumi.ResourceHook[];
  private onError?: pulumi.ErrorHook[];

  /** @param cluster the name of the cluster's component. */
  constructor(private readonly cluster: string) {}

  /**
   * Returns the hooks for a Command.
   *
   * @param name the Command's logical name.
   * @param hasDelete whether the Command has a `delete`. Pulumi may run a deletion without the program, and an error hook would then fail.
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
        // When kubeadm-ha runs as a plugin, `pulumi.log` only finds the engine in the async context that has created the cluster.
        AsyncResource.bind((args: pulumi.ErrorHookArgs) =>
          afterError(this.commands.get(args.name), args.errors),
        ),
      ),
    ];
    const { before, onError } = this;
    return { beforeCreate: before, beforeUpdate: before, ...(!hasDelete && { onError }) };
  }
}

/** The SSH agent is checked here and not in the validation, because a preview and a run without changes need no login. */
function requireAgent({ host, step }: StepOnHost): void {
  const noAgent = host.usesAgent === true ? missingSshAgent() : undefined;
  if (noAgent !== undefined) throw new Error(`${host.name}: ${step}: ${noAgent}`);
}

async function beforeConnecting(command: TrackedCommand, contacts: RecentContacts): Promise<void> {
  const { host, step } = command;
  try {
    await firstContact(host.bastion ?? host.login, contacts);
  } catch (error) {
    const message = String(error);
    throw new Error(connectionFailure(host, step, message) ?? message);
  }
  command.connectingSince = Date.now();
}

/**
 * Decides whether the plugin tries again. If not, it logs the explanation.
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
  // The message is not attached to the resource. It would wait for the resource's URN, which a failed resource never gets.
  if (text !== undefined) await pulumi.log.error(text);
  return false;
}
