import { AsyncResource } from "node:async_hooks";
import { setTimeout as pause } from "node:timers/promises";

import * as pulumi from "@pulumi/pulumi";

import { missingSshAgent } from "../../config/sources/sshAgent";
import { connectionFailure, mayPass, type DialledHost } from "./connectionFailure";
import { firstContact, type Contacts } from "./firstContact";
import type { Step } from "../steps/steps";

/** What a message about a Command needs. */
export interface Dialling {
  readonly host: DialledHost;
  readonly step: Step | "upload" | "host-key";
}

interface TrackedCommand extends Dialling {
  /** When the plugin began to connect, in milliseconds since 1970. */
  connecting?: number;
}

/**
 * For how long connections are retried, in milliseconds: a host behind a jump host may still boot, and a jump host rejects some of
 * many connections at the same time (MaxStartups).
 */
const retryMilliseconds = 60_000;

/**
 * The hooks of all Commands of a cluster that run something. One waits until the SSH server answers, because the plugin would wait without a
 * limit. The other retries a failed connection if that may help, and explains why a host cannot be reached. A step that has begun is
 * never retried.
 */
export class ConnectionHooks {
  /** See `beforeEachStep`. */
  guard?: (step: Dialling["step"]) => Promise<void>;

  private readonly remembered = new Map<string, TrackedCommand>();
  private readonly contacts: Contacts = new Map();
  private before?: pulumi.ResourceHook[];
  private onError?: pulumi.ErrorHook[];

  /** @param cluster the name of the cluster's component. */
  constructor(private readonly cluster: string) {}

  /**
   * The hooks of a Command.
   *
   * @param name its logical name.
   * @param hasDelete the Command has a `delete`. That runs without the program, and would fail if there were an error hook.
   */
  of(name: string, command: Dialling, hasDelete: boolean): pulumi.ResourceHookBinding {
    this.remembered.set(name, { ...command });
    this.before ??= [
      new pulumi.ResourceHook(`kubeadm-ha-contact-${this.cluster}`, async (args) => {
        const command = this.remembered.get(args.name);
        if (command === undefined) return;
        requireAgent(command);
        await this.guard?.(command.step);
        await beforeConnecting(command, this.contacts);
      }),
    ];
    this.onError ??= [
      new pulumi.ErrorHook(
        `kubeadm-ha-connection-${this.cluster}`,
        // In the plugin, `pulumi.log` only finds the engine in the context that has created the cluster.
        AsyncResource.bind((args: pulumi.ErrorHookArgs) =>
          afterError(this.remembered.get(args.name), args.errors),
        ),
      ),
    ];
    const { before, onError } = this;
    return { beforeCreate: before, beforeUpdate: before, ...(!hasDelete && { onError }) };
  }
}

/** Validation does not ask for the agent, because a preview and a run without changes log in nowhere. */
function requireAgent({ host, step }: Dialling): void {
  const noAgent = host.usesAgent === true ? missingSshAgent() : undefined;
  if (noAgent !== undefined) throw new Error(`${host.name}: ${step}: ${noAgent}`);
}

async function beforeConnecting(command: TrackedCommand, contacts: Contacts): Promise<void> {
  const { host, step } = command;
  try {
    await firstContact(host.bastion ?? host.login, contacts);
  } catch (error) {
    const message = String(error);
    throw new Error(connectionFailure(host, step, message) ?? message);
  }
  command.connecting = Date.now();
}

/** @param errors the last first. @returns whether the plugin is to retry. */
async function afterError(
  command: TrackedCommand | undefined,
  errors: readonly string[],
): Promise<boolean> {
  const [error = ""] = errors;
  if (command === undefined) return false;
  if (mayPass(error) && Date.now() - (command.connecting ?? 0) < retryMilliseconds) {
    // Longer each time: Pulumi warns of every try.
    await pause(errors.length * 1000);
    return true;
  }
  const text = connectionFailure(command.host, command.step, error);
  // Not on the resource: a message would wait for its URN, which one that fails never gets.
  if (text !== undefined) await pulumi.log.error(text);
  return false;
}
