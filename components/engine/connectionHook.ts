import { AsyncResource } from "node:async_hooks";
import { setTimeout as pause } from "node:timers/promises";

import * as pulumi from "@pulumi/pulumi";

import { missingSshAgent } from "../../config/sources/sshAgent";
import { connectionFailure, mayPass, type DialledHost } from "./connectionFailure";
import { firstContact } from "./firstContact";
import type { Step } from "../steps/steps";

/** What a message about a Command needs. */
interface Remembered {
  readonly host: DialledHost;
  readonly step: Step | "upload" | "host-key";
  /** When the plugin began to connect, in milliseconds since 1970. */
  connecting?: number;
}

/**
 * For how long connections are retried, in milliseconds: a host behind a jump host may still boot, and a jump host rejects some of
 * many connections at the same time (MaxStartups).
 */
const retriedFor = 60_000;

const remembered = new Map<string, Remembered>();
let before: pulumi.ResourceHook[] | undefined;
let onError: pulumi.ErrorHook[] | undefined;

/** Lets {@link connectionHooks} know a Command, by its logical name. */
export function rememberForMessages(name: string, command: Remembered): void {
  remembered.set(name, command);
}

/**
 * The hooks of all Commands that run something. One waits until the SSH server answers, because the plugin would wait without a
 * limit. The other retries a failed connection if that may help, and explains why a host cannot be reached. A step that has begun is
 * never retried.
 *
 * @param hasDelete the Command has a `delete`. That runs without the program, and would fail if there were an error hook.
 */
export function connectionHooks({ hasDelete }: { hasDelete: boolean }): pulumi.ResourceHookBinding {
  before ??= [new pulumi.ResourceHook("kubeadm-ha-contact", ({ name }) => beforeConnecting(name))];
  onError ??= [
    new pulumi.ErrorHook(
      "kubeadm-ha-connection",
      // In the plugin, `pulumi.log` only finds the engine in the context that has created the cluster.
      AsyncResource.bind(({ name, errors }: pulumi.ErrorHookArgs) => afterError(name, errors)),
    ),
  ];
  return { beforeCreate: before, beforeUpdate: before, ...(!hasDelete && { onError }) };
}

async function beforeConnecting(name: string): Promise<void> {
  const command = remembered.get(name);
  if (command === undefined) return;
  const { host, step } = command;
  const noAgent = host.usesAgent === true ? missingSshAgent() : undefined;
  if (noAgent !== undefined) throw new Error(`${host.name}: ${step}: ${noAgent}`);
  try {
    await firstContact(host.bastion ?? host.login);
  } catch (error) {
    const said = String(error);
    throw new Error(connectionFailure(host, step, said) ?? said);
  }
  command.connecting = Date.now();
}

/** @param errors the last first. @returns whether the plugin is to retry. */
async function afterError(name: string, errors: readonly string[]): Promise<boolean> {
  const [error = ""] = errors;
  const command = remembered.get(name);
  if (command === undefined) return false;
  if (mayPass(error) && Date.now() - (command.connecting ?? 0) < retriedFor) {
    // Longer each time: Pulumi warns of every try.
    await pause(errors.length * 1000);
    return true;
  }
  const text = connectionFailure(command.host, command.step, error);
  // Not on the resource: a message would wait for its URN, which one that fails never gets.
  if (text !== undefined) await pulumi.log.error(text);
  return false;
}
