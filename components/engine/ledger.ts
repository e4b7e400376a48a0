// The ledger lists the steps that the program has asked for in a run, and finds those that Pulumi has not done.
//
// With --target, --exclude or --continue-on-error, Pulumi goes on after a step that it has left out or that has failed, and does not tell
// the program. Pulumi could then erase a removed worker that no step has drained.
//
// A Command's outputs repeat the inputs with which it last ran. So a step is done if its outputs equal the inputs that the program has
// asked for in this run (docs/develop/design.md#runs-that-leave-steps-out).
import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import { failureText } from "../../config/common/failure";
import { isInCluster, nameIn, typeIn } from "../state/urns";
import { runError } from "./plainError";
import { settle } from "./settle";

/** The inputs that this run gives a Command: `create` is the command line, and `stdin` has the step's parameters. */
export interface RequestedInputs {
  readonly create: string | undefined;
  readonly stdin: pulumi.Output<string>;
}

/** The fix for a run that does not do all that the settings ask for. */
export const runWithoutTargetFix =
  "run `pulumi up` without --target and --exclude, or revert the settings; leave out --run-program in `refresh` and `destroy`";

/** Knows which steps of one cluster a run has done. It fails the run before a later step or a deletion goes ahead without a needed step. */
export class Ledger {
  /** The option `dependsOn` of each resource of this run. */
  private readonly dependencies = new Map<pulumi.Resource, pulumi.ResourceOptions["dependsOn"]>();
  /** Each resource of this run, as its type and name. Resources of different types can have the same name. */
  private readonly registered = new Set<string>();
  private readonly steps = new Map<string, remote.Command>();
  /** For each step, a promise that resolves when Pulumi has finished the step or has left it out. */
  private readonly completions: Promise<void>[] = [];
  /** The steps that Pulumi has begun to run, by name. */
  private readonly startedSteps = new Set<string>();
  /** The steps that have failed or that Pulumi has left out, with their names. */
  private readonly notDone = new Map<pulumi.Resource, string>();
  private hook?: pulumi.ResourceHook;

  /**
   * @param cluster the name of the cluster's component.
   * @param existing the URNs that the state had when the run began.
   */
  constructor(
    private readonly cluster: string,
    private readonly existing: ReadonlySet<string>,
  ) {}

  /** Records that this run has registered a resource below the cluster's component, and what the resource depends on. */
  note({ resource, type, name, opts }: pulumi.ResourceTransformationArgs): void {
    this.registered.add(`${type} ${name}`);
    this.dependencies.set(resource, opts.dependsOn);
  }

  /**
   * Begins to watch whether Pulumi runs a step.
   *
   * @param asked the step's inputs in this run; `undefined` for a step that ignores changes of its inputs, and so is done once it exists.
   */
  watch(name: string, step: remote.Command, asked: RequestedInputs | undefined): void {
    if (pulumi.runtime.isDryRun()) return;
    this.steps.set(name, step);
    const completion = isDone(step, asked).then((done) => {
      if (!done) this.notDone.set(step, name);
    });
    this.completions.push(completion);
  }

  /** Returns hooks for a step's options. Pulumi calls them just before it runs the step, and they fail if a dependency is not done. */
  inOrder(): pulumi.ResourceHookBinding {
    this.hook ??= new pulumi.ResourceHook(`kubeadm-ha-order-${this.cluster}`, async ({ name }) => {
      this.startedSteps.add(name);
      const step = this.steps.get(name);
      if (step === undefined || this.notDone.size === 0) return;
      const missingStep = await this.findMissingDependency(step);
      if (missingStep) {
        const problem = `${name} cannot run before ${missingStep}, which was left out`;
        throw new Error(failureText(problem, runWithoutTargetFix));
      }
    });
    return { beforeCreate: [this.hook], beforeUpdate: [this.hook] };
  }

  /**
   * Waits for all steps. Call this method when the last step has been registered.
   *
   * @returns whether all steps are done; true in a preview.
   * @throws RunError if a step has failed, or if steps were left out and Pulumi would delete a resource of the cluster. The error prevents
   *   the deletion, because Pulumi deletes nothing after a program has failed.
   */
  async close(): Promise<boolean> {
    // The loop also sees the promises that are added while it waits. `Promise.all` would not.
    for (const completion of this.completions) await completion;
    const notDoneNames = [...this.notDone.values()];
    if (notDoneNames.length === 0) return true;
    // A step that has begun and is not done has failed. The others were left out.
    const failed = notDoneNames.filter((name) => this.startedSteps.has(name));
    if (failed.length > 0) {
      throw runError(
        `${abridged(failed)} failed, so this run removes no host and deletes nothing`,
        "correct what the step's error names and run `pulumi up` again, or revert the settings",
      );
    }
    const toBeDeleted = [...this.existing].filter((urn) => this.willBeDeleted(urn)).map(nameIn);
    if (toBeDeleted.length > 0) {
      throw runError(
        `this run has left out ${abridged(notDoneNames)}, so it must not delete ${abridged(toBeDeleted)}; no host was removed`,
        runWithoutTargetFix,
      );
    }
    await pulumi.log.warn(
      `this run has left out ${abridged(notDoneNames)}, so the cluster does not have all its settings yet`,
    );
    return false;
  }

  /** The resources that have been registered below the cluster's component. */
  get resources(): pulumi.Resource[] {
    return [...this.dependencies.keys()];
  }

  /** Searches a resource's direct and indirect dependencies for a step that is not done, and returns its name. */
  private async findMissingDependency(resource: pulumi.Resource): Promise<string | undefined> {
    const reached = new Set([resource]);
    // This is a breadth-first search: a loop over a Set also visits what is added during the loop.
    for (const next of reached) {
      const name = this.notDone.get(next);
      if (name !== undefined) return name;
      // `dependsOn` may be an Output, with one resource or a list.
      const { known } = await settle(pulumi.output(this.dependencies.get(next) ?? []));
      for (const earlier of [known?.value ?? []].flat()) reached.add(earlier);
    }
    return undefined;
  }

  /** Pulumi deletes each resource that the state has and that this run has not registered. */
  private willBeDeleted(urn: string): boolean {
    const name = nameIn(urn);
    const isOfThisCluster = isInCluster(urn) && name.startsWith(`${this.cluster}-`);
    return isOfThisCluster && !this.registered.has(`${typeIn(urn)} ${name}`);
  }
}

/**
 * Waits for a step's outputs, and says whether they match the inputs of this run. They do not in two cases:
 * - Pulumi has left the step out. It then has its previous outputs, or unknown outputs if it is new.
 * - The step has failed, or follows a failed step. Its outputs are then unknown. With Pulumi's SDK 3.270, reading them throws.
 */
async function isDone(step: remote.Command, asked: RequestedInputs | undefined): Promise<boolean> {
  const outputsMatch = pulumi
    .all([step.create, step.stdin, asked?.stdin])
    .apply(([create, stdin, askedStdin]) => {
      if (asked === undefined) return true;
      return create === asked.create && stdin === askedStdin;
    });
  return settle(outputsMatch).then(
    ({ known }) => known?.value === true,
    () => false,
  );
}

/** The first three names, and how many more there are. */
function abridged(names: readonly string[]): string {
  const shown = names.slice(0, 3).join(", ");
  return names.length > 3 ? `${shown} and ${names.length - 3} more` : shown;
}
