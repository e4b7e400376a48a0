// The three resources with which a run leaves records in Pulumi's state: `run-begun`, `run-ended`, and the version of the state's format.
// If `run-begun` and `run-ended` have different records, the next run knows that this run did not finish, and which steps it must repeat.
import * as pulumi from "@pulumi/pulumi";

import type { Dependencies } from "../../engine/command";
import { ledgerOf } from "../../engine/hooks";
import { RecordKeeper } from "../../engine/recordKeeper";
import { formatType, storedFormat } from "../../state/format";
import type { RunRecord, StackState } from "../../state/state";

/** Records that a run has got this far. If the run fails earlier, the state keeps the previous record. */
class RunMark extends RecordKeeper {
  constructor(
    name: string,
    record: Promise<RunRecord | undefined>,
    opts: pulumi.ComponentResourceOptions,
  ) {
    super("kubeadm-ha:index:Run", name, opts);
    // The record is secret, because its digests cover secrets, and a short secret could be guessed from a digest.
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
export interface RunEnd {
  /** The cluster's component. */
  readonly parent: pulumi.Resource;
  /** The last steps. */
  readonly after: Dependencies;
  /** Resolves at the end of the run, when the ledger closes: to true if all steps are done, and to false if Pulumi has left some out. */
  readonly hasEnded: Promise<boolean>;
  /** The setting `protect` of the stack file. */
  readonly protect: boolean;
}

/**
 * Records that a run has ended, in the resource `run-ended`. A run that has left steps out keeps the previous record.
 *
 * With `protect`, this resource also keeps the cluster from being deleted. `pulumi destroy --skip-preview` deletes every resource on which
 * no protected resource depends, and only then fails. So `run-ended` is protected, and depends on all other resources. The resource of
 * `protectCluster` (kubernetes/verify.ts) only protects the hosts, because it must not wait for add-ons that may fail.
 */
export function markEnd(
  state: StackState,
  record: RunRecord,
  { parent, after, hasEnded, protect }: RunEnd,
): pulumi.Resource {
  // Resources are registered until `hasEnded` resolves, so the list is only made then. By that time `mark`, declared below, exists too.
  const otherResources: Promise<pulumi.Input<pulumi.Resource>[]> = hasEnded.then(() =>
    protect ? allBut(mark, parent) : [],
  );
  const mark: pulumi.Resource = new RunMark(
    `${state.cluster}-run-ended`,
    hasEnded.then((ended) => (ended ? record : state.runs.ended)),
    protect
      ? { parent, protect, dependsOn: otherResources }
      : { parent, dependsOn: after.filter((step) => step !== undefined) },
  );
  return mark;
}

/**
 * Lists all resources of a cluster but one, for `dependsOn`. Each is wrapped in a `DependencyResource`, which is only a URN. Given the
 * resources themselves, `dependsOn` would replace a component with its children, and drop a component that has none.
 */
function allBut(
  excluded: pulumi.Resource,
  cluster: pulumi.Resource,
): pulumi.Input<pulumi.Resource>[] {
  return ledgerOf(cluster)
    .resources.filter((resource) => resource !== excluded)
    .map(({ urn }) => urn.apply((known) => new pulumi.DependencyResource(known)));
}

/**
 * Records the version of the state's format. This resource depends on no step, so even a run that fails saves it. The format is not just an
 * output of another resource, because an older release of kubeadm-ha would drop that unknown output when it registers the resource.
 */
export class FormatMark extends RecordKeeper {
  /** @param cluster the name of the cluster's component. */
  constructor(cluster: string, opts: pulumi.ComponentResourceOptions) {
    super(formatType, `${cluster}-format`, opts);
    this.registerOutputs({ format: storedFormat });
  }
}
