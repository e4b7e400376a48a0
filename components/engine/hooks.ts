// Hooks are functions of this program that Pulumi calls before or after it creates or updates a resource. kubeadm-ha uses them to wait
// for SSH servers, to show warnings, to refuse replacements, and to keep steps in order. This file hands them to a cluster's resources.
//
// Hooks cannot be global: a hook only exists in the run that has registered it, and with the Automation API one process may serve several
// runs. Pulumi accepts each name of a hook once in a run, so the names end with the cluster's name.
import { AsyncResource } from "node:async_hooks";

import * as pulumi from "@pulumi/pulumi";

import { warningsIn } from "../programs/warnings";
import { ConnectionHooks } from "./connectionHook";
import { isMocked } from "./isMocked";
import { Ledger } from "./ledger";
import { replacementHook, type KeepReason } from "./replacementHook";
import { StatusHooks } from "./statusHooks";

/** The hooks of one cluster in one run. A hook is registered when a resource first needs it. */
export class ClusterHooks {
  /** The hooks around a step's SSH connection, such as the wait for the host's SSH server. */
  readonly connection: ConnectionHooks;
  /** The list of the steps that the program has asked for in this run. */
  readonly ledger: Ledger;
  /** The hooks that show what a slow step waits for. */
  readonly status: StatusHooks;

  private readonly replacementHooks = new Map<KeepReason, pulumi.ResourceHook>();
  private cachedWarningHook?: pulumi.ResourceHook;

  /**
   * @param cluster the name of the cluster's component.
   * @param existing the URNs that the state had when the run began.
   */
  constructor(
    private readonly cluster: string,
    private readonly existing: ReadonlySet<string>,
  ) {
    this.connection = new ConnectionHooks(cluster);
    this.ledger = new Ledger(cluster, existing);
    this.status = new StatusHooks(cluster);
  }

  /** Returns the hooks that fail a run which would replace a resource. @param reason why it must stay, such as `identity` for the keys. */
  keep(reason: KeepReason): pulumi.ResourceHookBinding {
    const hook =
      this.replacementHooks.get(reason) ?? replacementHook(this.cluster, reason, this.existing);
    this.replacementHooks.set(reason, hook);
    return { beforeCreate: [hook] };
  }

  /** Returns the hooks that show the warnings in a Command's output. */
  warn(): pulumi.ResourceHookBinding {
    this.cachedWarningHook ??= warningHook(this.cluster);
    return { afterCreate: [this.cachedWarningHook], afterUpdate: [this.cachedWarningHook] };
  }
}

const hooksByResource = new WeakMap<pulumi.Resource, ClusterHooks>();

/** Gives a cluster's component the hooks that its resources use. */
export function provideHooks(cluster: pulumi.Resource, hooks: ClusterHooks): void {
  hooksByResource.set(cluster, hooks);
}

/** Makes `guard` run before each step of a cluster. If `guard` throws, the step fails before its host is contacted. */
export function beforeEachStep(cluster: pulumi.Resource, guard: ConnectionHooks["guard"]): void {
  const hooks = hooksByResource.get(cluster);
  if (hooks) hooks.connection.guard = guard;
}

/** Lets a resource inherit the hooks of its parent, as it inherits the providers, and enters it in the cluster's ledger. */
export const inheritHooks: pulumi.ResourceTransformation = (args) => {
  const { parent } = args.opts;
  const hooks = parent && hooksByResource.get(parent);
  if (hooks) hooksByResource.set(args.resource, hooks);
  hooks?.ledger.note(args);
  // A transformation returns `undefined` to leave the resource's inputs and options as they are.
  return undefined;
};

/**
 * Returns the resource option `hooks` for a child of this parent. The option is empty in tests with Pulumi's mocks, which cannot register
 * hooks.
 *
 * @param choose picks the child's hooks, as in `(hooks) => hooks.warn()`.
 */
export function hooksOption(
  parent: pulumi.Resource | undefined,
  choose: (hooks: ClusterHooks) => pulumi.ResourceHookBinding,
): Pick<pulumi.ResourceOptions, "hooks"> {
  return isMocked() ? {} : { hooks: choose(hooksOf(parent)) };
}

/** Returns the ledger of the resource's cluster, which knows the steps that this run has done and left out. */
export function ledgerOf(resource: pulumi.Resource): Ledger {
  return hooksOf(resource).ledger;
}

function hooksOf(parent: pulumi.Resource | undefined): ClusterHooks {
  const hooks = parent && hooksByResource.get(parent);
  if (hooks === undefined) throw new Error("a resource with hooks must be a part of a cluster");
  return hooks;
}

/**
 * Shows the warnings in the output of a Command that has just run. Reading `stdout` instead would repeat a warning in every run, long
 * after its cause was fixed, because the state keeps the output.
 *
 * @param cluster the name of the cluster's component.
 */
function warningHook(cluster: string): pulumi.ResourceHook {
  return new pulumi.ResourceHook(
    `kubeadm-ha-warnings-${cluster}`,
    // When kubeadm-ha runs as a plugin, `pulumi.log` only finds Pulumi's engine in the async context that has created the cluster.
    // `AsyncResource.bind` keeps that context for the hook.
    AsyncResource.bind(async ({ newOutputs }: pulumi.ResourceHookArgs) => {
      for (const text of warningsIn(String(newOutputs?.["stdout"] ?? ""))) {
        await pulumi.log.warn(text);
      }
    }),
    // A warning that cannot be given is no reason to fail.
    { ignoreErrors: true },
  );
}
