// Keeps in the state its format, whether a run has begun to change hosts, and whether that run has ended.
import * as pulumi from "@pulumi/pulumi";

import type { After } from "../../engine/command";
import { ledgerOf } from "../../engine/hooks";
import { RecordKeeper } from "../../engine/recordKeeper";
import { formatType, storedFormat } from "../../state/format";
import type { RunRecord, StackState } from "../../state/state";

/** Records that a run has got this far. After a failure before that, the state keeps the former record. */
class RunMark extends RecordKeeper {
  constructor(
    name: string,
    record: Promise<RunRecord | undefined>,
    opts: pulumi.ComponentResourceOptions,
  ) {
    super("kubeadm-ha:index:Run", name, opts);
    // Secrets go into the digests, from which a short one could be guessed.
    this.registerOutputs(
      record.then((known) => (known ? { record: pulumi.secret(JSON.stringify(known)) } : {})),
    );
  }
}

/**
 * Records that a run may change hosts from now on.
 *
 * @param cluster the name of the cluster's component.
 */
export function markBeginning(
  cluster: string,
  record: RunRecord,
  opts: pulumi.ComponentResourceOptions,
): void {
  new RunMark(`${cluster}-run-begun`, Promise.resolve(record), opts);
}

/** When a run counts as ended. */
export interface End {
  /** The cluster's component. */
  readonly parent: pulumi.Resource;
  /** The last steps. */
  readonly after: After;
  /** Whether all steps are done: see `Ledger.close`. */
  readonly hasEnded: Promise<boolean>;
  /** The setting of this name. */
  readonly protect: boolean;
}

/**
 * Records that a run has ended. One that has left steps out keeps the former record.
 *
 * In a protected cluster this resource is protected, too, and depends on all others. A `pulumi destroy` without a preview deletes every
 * resource on which no protected one depends, and only then fails.
 */
export function markEnd(
  state: StackState,
  record: RunRecord,
  { parent, after, hasEnded, protect }: End,
): pulumi.Resource {
  const others: Promise<pulumi.Input<pulumi.Resource>[]> = hasEnded.then(() =>
    protect ? allBut(mark, parent) : [],
  );
  const mark: pulumi.Resource = new RunMark(
    `${state.cluster}-run-ended`,
    hasEnded.then((ended) => (ended ? record : state.runs.ended)),
    protect
      ? { parent, protect, dependsOn: others }
      : { parent, dependsOn: after.filter((step) => step !== undefined) },
  );
  return mark;
}

/** A cluster's other resources. They go by their URNs, because `dependsOn` takes a component for its children, and drops one without any. */
function allBut(
  excluded: pulumi.Resource,
  cluster: pulumi.Resource,
): pulumi.Input<pulumi.Resource>[] {
  return ledgerOf(cluster)
    .resources.filter((resource) => resource !== excluded)
    .map(({ urn }) => urn.apply((known) => new pulumi.DependencyResource(known)));
}

/**
 * Records the state's format. It waits for nothing, so a run that fails has saved it, too. It is a resource of its own, because a release
 * that does not know an output drops it as soon as it registers the resource.
 */
export class FormatMark extends RecordKeeper {
  /** @param cluster the name of the cluster's component. */
  constructor(cluster: string, opts: pulumi.ComponentResourceOptions) {
    super(formatType, `${cluster}-format`, opts);
    this.registerOutputs({ format: storedFormat });
  }
}
