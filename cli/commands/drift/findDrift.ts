// The work of `kubeadm-ha drift`. It lets the hosts compare themselves with their baselines, compares the cluster's objects with their
// manifests, and finds the commands that undo the differences.
import { asFailure, Failure, failureText } from "../../../config/common/failure";
import { hostsOf } from "../../../config/facts/topology";
import type { HostSpec, Spec } from "../../../config/schema/spec";
import { hostAnswerIn, type Difference, type HostAnswer } from "../../shared/drift/hostAnswer";
import {
  containerdFile,
  isManualUpgrade,
  repairCommand,
  resourcesThatUndo,
  type RepairTarget,
} from "../../shared/drift/repair";
import { onFirstWorkingHost } from "../../shared/hosts/firstHost";
import { inPool } from "../../shared/hosts/pool";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import { appliedHosts, type AppliedHost } from "../../shared/project/appliedHosts";
import { appliedIn, type ClusterState } from "../../shared/project/state";
import { knownSecretsIn } from "../../shared/secrets/knownSecrets";
import { commandFor } from "../../shared/terminal/commandFor";
import { appliedManifests } from "./appliedManifests";
import { compareObjects, type CheckedObjects, type ObjectDrift } from "./objectDrift";

/** What was found on a host. */
export interface HostDrift {
  readonly name: string;
  /** An `incomplete` host could not be checked, or only in part. A `skipped` host is in maintenance. */
  readonly state: "clean" | "drifted" | "incomplete" | "skipped";
  /** Why the host is incomplete or skipped, and what to do. */
  readonly reason?: string;
  /** A `note` says what the user must know or do before the repair. */
  readonly differences: readonly (Difference & { readonly note?: string })[];
}

/** The result of `kubeadm-ha drift`, as `--json` prints it. */
export interface Drift {
  /** The worst of the states of the hosts and of the objects. */
  readonly state: "clean" | "drifted" | "incomplete";
  readonly hosts: readonly HostDrift[];
  /** `null` if only some hosts were named. */
  readonly objects: ObjectDrift | null;
  /**
   * One `pulumi up` command that undoes all differences, except on workers that must join again. It also applies pending edits of the
   * stack file. `null` if nothing is to run.
   */
  readonly repair: string | null;
  /** The advised alternative to `repair`: commands that repair one host at a time. Missing if nothing can be repaired. */
  readonly commands?: readonly string[];
}

/** The cluster to check: its settings, Pulumi's state, and a way to run steps on its hosts. `RepairTarget` names the stack. */
export interface DriftSource extends Omit<RepairTarget, "component"> {
  readonly spec: Spec;
  readonly state: ClusterState;
  readonly hosts: Pick<StackHosts, "run">;
}

interface CheckedHost extends HostDrift {
  /** The resources that `pulumi up --replace` must run again to repair the host. */
  readonly repairs: readonly string[];
  /** A worker has lost its kubelet's credential. Its steps fail until `kubeadm-ha repair` has let it join again, so it has no `repairs`. */
  readonly needsJoinCredential?: true;
}

/** The step `drift` may wait a minute for the host to boot, and another minute for a step that is running. */
const secondsPerHost = 180;

/**
 * Compares hosts and the cluster's objects with what the last runs have put there.
 *
 * @param names the hosts; none for all hosts and the objects.
 * @throws Failure for a name that no host has.
 */
export async function findDrift(source: DriftSource, names: readonly string[]): Promise<Drift> {
  const hostsInState = appliedHosts(source.state);
  // A host may be only in the stack file (not added yet), or only in the state (not removed yet). Both kinds are reported.
  const allNames = [
    ...new Set([...hostsOf(source.spec).map(({ name }) => name), ...hostsInState.keys()]),
  ];
  const unknown = names.filter((name) => !allNames.includes(name));
  if (unknown.length > 0)
    throw new Failure(
      `there is no host ${unknown.join(", ")}`,
      `choose one of ${allNames.join(", ")}`,
    );
  const secrets = knownSecretsIn(source.state, source.spec);
  const chosenNames = allNames.filter((name) => names.length === 0 || names.includes(name));
  const checked = await inPool(chosenNames, (name) =>
    checkHost(source, name, hostsInState.get(name), secrets),
  );
  const objectCheck = names.length === 0 ? await checkObjects(source, checked) : undefined;
  const repairs = [...checked, objectCheck].flatMap((result) => result?.repairs ?? []);
  // The advised commands must select this stack, and this cluster (`component`), because a stack may have several clusters.
  const target = { ...source, component: source.state.component };
  const commands = commandsFor(target, checked, objectCheck);
  const states = [...checked, objectCheck?.objects].map((result) => result?.state);
  const worst = (["incomplete", "drifted"] as const).find((state) => states.includes(state));
  return {
    state: worst ?? "clean",
    hosts: checked.map(({ name, state, reason, differences }) => ({
      name,
      state,
      ...(reason !== undefined && { reason }),
      differences,
    })),
    objects: objectCheck?.objects ?? null,
    repair: repairs.length === 0 ? null : repairCommand(target, repairs),
    ...(commands.length > 0 && { commands }),
  };
}

/**
 * Advises `kubeadm-ha repair` for each drifted host, and one `pulumi up` for the rest: the objects, the hosts that could only be checked in
 * part, and the hosts that were upgraded by hand.
 */
function commandsFor(
  target: RepairTarget,
  checked: readonly CheckedHost[],
  objectCheck: CheckedObjects | undefined,
): readonly string[] {
  const forRepairCommand = checked.filter(
    ({ state, differences, repairs, needsJoinCredential }) =>
      needsJoinCredential ??
      (state === "drifted" && repairs.length > 0 && !differences.some(isManualUpgrade)),
  );
  const forPulumi = [...checked.filter((host) => !forRepairCommand.includes(host)), objectCheck];
  const leftToPulumi = forPulumi.flatMap((part) => part?.repairs ?? []);
  const commands = forRepairCommand.map(({ name }) => commandFor(target, "repair", name));
  return leftToPulumi.length === 0 ? commands : [...commands, repairCommand(target, leftToPulumi)];
}

/**
 * Compares the cluster's objects with their manifests. Only a control plane node that could be checked itself (`clean` or `drifted`) is
 * asked, because that check has shown that the node is the stack's machine, and that no step is changing it.
 */
async function checkObjects(
  { spec, state, hosts }: DriftSource,
  checked: readonly HostDrift[],
): Promise<CheckedObjects> {
  const unchecked = (state: "incomplete" | "skipped", reason: string): CheckedObjects => ({
    objects: { state, reason, compared: 0, differences: [], ignored: [] },
    repairs: [],
  });
  const controlPlanesThatAre = (...states: HostDrift["state"][]): HostSpec[] =>
    spec.controlPlanes.filter(({ name }) =>
      checked.some((host) => host.name === name && states.includes(host.state)),
    );
  if (controlPlanesThatAre("skipped").length === spec.controlPlanes.length)
    return unchecked("skipped", "all control planes are in maintenance");
  const appliedState = appliedIn(state);
  // `addons`, which installs the pod network, applies the first objects.
  if (appliedState.applied("addons") === undefined)
    return unchecked(
      "incomplete",
      failureText("no run has got as far as the pod network", "run `pulumi up`"),
    );
  const ask = async (APPLIED_MANIFESTS: string): Promise<string> => {
    const controlPlanes = controlPlanesThatAre("clean", "drifted");
    if (controlPlanes.length === 0)
      throw new Failure("no control plane could be checked", {
        fix: "follow the advice for one of them, then try again",
      });
    const run = ({ name }: HostSpec): Promise<string> =>
      hosts.run(name, "compare-objects", { APPLIED_MANIFESTS });
    return (await onFirstWorkingHost(controlPlanes, run)).printed;
  };
  try {
    return await compareObjects(appliedManifests(appliedState), ask);
  } catch (error) {
    return unchecked(
      "incomplete",
      // The step's name means nothing to the user.
      asFailure(error).message.replaceAll(": compare-objects: ", ": "),
    );
  }
}

/**
 * Lets a host compare itself with its baselines.
 *
 * @param applied what Pulumi's state knows of the host; `undefined` if no run has prepared the host.
 * @param secrets the texts that must not appear in a diff.
 */
async function checkHost(
  { spec, hosts }: DriftSource,
  name: string,
  applied: AppliedHost | undefined,
  secrets: readonly string[],
): Promise<CheckedHost> {
  const unchecked = (state: "incomplete" | "skipped", reason: string): CheckedHost => ({
    name,
    state,
    reason,
    differences: [],
    repairs: [],
  });
  const needsRun = (why: string): CheckedHost =>
    unchecked("incomplete", failureText(why, "run `pulumi up`"));
  const entry = hostsOf(spec).find((host) => host.name === name);
  if (entry === undefined) return needsRun("it has left the settings, but no run has removed it");
  if (entry.maintenance) return unchecked("skipped", "it has `maintenance: true`");
  if (applied === undefined) return needsRun("no run has prepared it");
  if (applied.isOfOlderVersion)
    return needsRun(
      "an older version of kubeadm-ha prepared it, and did not note what it put there",
    );
  try {
    const parameters = { CLUSTER_ID: applied.clusterId };
    const limit = AbortSignal.timeout(secondsPerHost * 1000);
    const answer = hostAnswerIn(await hosts.run(name, "drift", parameters, limit), secrets);
    if (answer.inMaintenance)
      return unchecked(
        "skipped",
        "`kubeadm-ha maintenance` has begun its maintenance, and not ended it",
      );
    const result = resultOfHost(name, applied, answer);
    const isWorker = spec.workers.some((worker) => worker.name === name);
    return isWorker && result.differences.some(({ kind }) => kind === "credential")
      ? { ...result, repairs: [], needsJoinCredential: true }
      : result;
  } catch (error) {
    return unchecked("incomplete", reasonIn(asFailure(error), name));
  }
}

/** Turns the failure of the step `drift` into a host's `reason`, without the names of the host and the step in front. */
function reasonIn({ code, message }: Failure, host: string): string {
  // An ordinary run would not notice the missing scripts, because the state says that the host is prepared.
  if (code === "not-installed") {
    const fix = `run \`kubeadm-ha repair ${host}\`; if it was reinstalled, raise its \`generation\` instead`;
    return failureText("it was prepared, but kubeadm-ha's scripts are gone", fix);
  }
  return message.replace(`${host}: drift: `, "").replace(`${host}: `, "");
}

/** Combines a host's answer with the state. The host is `incomplete` if a step has never succeeded there, or its baseline is missing. */
function resultOfHost(name: string, applied: AppliedHost, answer: HostAnswer): CheckedHost {
  const findings = [...answer.baselines].flatMap(([baseline, differences]) =>
    differences.map((difference) => ({ baseline, difference })),
  );
  const differences = withoutDuplicates(findings.map(({ difference }) => difference)).map(
    (difference) => ({ ...difference, ...noteOn(difference, answer) }),
  );
  const stepsWithoutBaseline = applied.withBaseline.filter((step) => !answer.baselines.has(step));
  const repairs = [
    ...findings.flatMap(({ baseline, difference }) =>
      resourcesThatUndo(name, baseline, difference),
    ),
    ...stepsWithoutBaseline.map((step) => `${name}-${step}`),
  ];
  const reasons = [
    applied.missing.length > 0 &&
      failureText(
        `these steps have never succeeded: ${applied.missing.join(", ")}`,
        "run `pulumi up`",
      ),
    stepsWithoutBaseline.length > 0 &&
      failureText(
        `these steps have not noted what they put there: ${stepsWithoutBaseline.join(", ")}`,
        "run the repair, which overwrites manual changes of their files",
      ),
  ].filter((reason) => reason !== false);
  if (reasons.length > 0)
    return { name, state: "incomplete", reason: reasons.join("\n"), differences, repairs };
  return { name, state: differences.length > 0 ? "drifted" : "clean", differences, repairs };
}

/**
 * Keeps the last of several differences about the same thing, which two baselines of one host may both list. One example is a package,
 * once with its version and once without. Another is the CA on a control plane node that is also a load balancer.
 */
function withoutDuplicates(differences: readonly Difference[]): Difference[] {
  // A unit may be both stopped and disabled, and these are two differences.
  const subjects = differences.map(({ kind, name, expected }) =>
    JSON.stringify([kind, name, kind === "unit" ? expected : ""]),
  );
  const isLastOfSubject = subjects.map((subject, i) => subjects.lastIndexOf(subject) === i);
  return differences.filter((_, i) => isLastOfSubject[i]);
}

/** Returns advice for the differences that a repair alone would not undo, or would undo in a surprising way. */
function noteOn(difference: Difference, answer: HostAnswer): { note?: string } {
  const { kind, name } = difference;
  if (kind === "file" && name === containerdFile && answer.hasAddedSettings) {
    return {
      note: "no run overwrites added settings: first move them to containerd.settings or /etc/containerd/conf.d, or delete them",
    };
  }
  // A "drop-in" is one of containerd's, a "manifest" is a second file for a static pod, and a "credential" is the kubelet's.
  if (kind === "drop-in")
    return { note: "no run changes that file: correct or remove it, and restart containerd" };
  if (kind === "manifest")
    return { note: "the kubelet may run this file in place of the stack's: move it to /root" };
  if (kind === "credential") return { note: "the repair lets this node join again" };
  if (isManualUpgrade(difference))
    return { note: "after a manual upgrade, set kubernetes.version instead of repairing this" };
  return {};
}
