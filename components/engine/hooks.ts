// Each cluster has hooks of its own. A hook only exists in the run that has registered it, and one process may serve several runs: the
// inline programs of the Automation API. The engine accepts each name once in a run, so the names end with the cluster's.
import { AsyncResource } from "node:async_hooks";

import * as pulumi from "@pulumi/pulumi";

import { warningsIn } from "../programs/warnings";
import { ConnectionHooks } from "./connectionHook";
import { isMocked } from "./isMocked";
import { Ledger } from "./ledger";
import { replacementHook, type KeptFor } from "./replacementHook";

/** The hooks of one cluster in one run. Each is registered when a resource first needs it. */
export class ClusterHooks {
  readonly connection: ConnectionHooks;
  readonly ledger: Ledger;

  private readonly keeping = new Map<KeptFor, pulumi.ResourceHook>();
  private warning?: pulumi.ResourceHook;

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
  }

  /** The hooks of a resource that must not be replaced. */
  keep(reason: KeptFor): pulumi.ResourceHookBinding {
    const hook = this.keeping.get(reason) ?? replacementHook(this.cluster, reason, this.existing);
    this.keeping.set(reason, hook);
    return { beforeCreate: [hook] };
  }

  /** The hooks of a Command whose warnings are shown. */
  warn(): pulumi.ResourceHookBinding {
    this.warning ??= warningHook(this.cluster);
    return { afterCreate: [this.warning], afterUpdate: [this.warning] };
  }
}

const hooksByResource = new WeakMap<pulumi.Resource, ClusterHooks>();

/** Gives a cluster's component the hooks that its resources use. */
export function provideHooks(cluster: pulumi.Resource, hooks: ClusterHooks): void {
  hooksByResource.set(cluster, hooks);
}

/** Lets a function run before each step of a cluster. If it throws, the step fails before its host is contacted. */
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
  return undefined;
};

/** The option that binds hooks of the cluster to a child of this parent; none on mocks, which cannot register hooks. */
export function hooked(
  parent: pulumi.Resource | undefined,
  choose: (hooks: ClusterHooks) => pulumi.ResourceHookBinding,
): Pick<pulumi.ResourceOptions, "hooks"> {
  return isMocked() ? {} : { hooks: choose(hooksOf(parent)) };
}

/** The ledger of the cluster that this resource is a part of. */
export function ledgerOf(resource: pulumi.Resource): Ledger {
  return hooksOf(resource).ledger;
}

function hooksOf(parent: pulumi.Resource | undefined): ClusterHooks {
  const hooks = parent && hooksByResource.get(parent);
  if (hooks === undefined) throw new Error("a resource with hooks must be a part of a cluster");
  return hooks;
}

/**
 * The hook of Commands that have just run and whose output is public: it shows the warnings that their step has printed. A
 * hook, because what a step printed stays in the state, and would be warned of long after it was fixed.
 *
 * @param cluster the name of the cluster's component.
 */
function warningHook(cluster: string): pulumi.ResourceHook {
  return new pulumi.ResourceHook(
    `kubeadm-ha-warnings-${cluster}`,
    // In the plugin, `pulumi.log` only finds the engine in the context that has created the cluster.
    AsyncResource.bind(async ({ newOutputs }: pulumi.ResourceHookArgs) => {
      for (const text of warningsIn(String(newOutputs?.["stdout"] ?? ""))) {
        await pulumi.log.warn(text);
      }
    }),
    // A warning that cannot be given is no reason to fail.
    { ignoreErrors: true },
  );
}
