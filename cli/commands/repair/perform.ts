// Carries out the actions of `kubeadm-ha repair` on the patient. Most actions are of one of two kinds:
// - `step:NAME` repeats one of the host's steps as `pulumi up` called it.
// - A remedy, such as `restart:kubelet`, is a routine of the step `repair`, which gets the remedy's name in the parameter REMEDIES.
import { warningsIn } from "../../../components/programs/warnings";
import { joinCredentialParameters } from "../../../components/render/keys/issuedKubeconfigs";
import type { Values } from "../../../components/steps/steps";
import { assignments } from "../../../components/text/assignments";
import { asFailure, Failure } from "../../../config/common/failure";
import type { HostSpec } from "../../../config/schema/spec";
import { guardExistingEtcd } from "../../shared/hosts/existingEtcd";
import { onFirstWorkingHost } from "../../shared/hosts/firstHost";
import { stepOf, type Action } from "./actions";
import { controlPlanesToAsk, type RepairContext } from "./context";

/** Lets the host check that these actions risk neither etcd's quorum nor its last good copy. @throws Failure if they would. */
export async function checkActions(
  context: RepairContext,
  actions: readonly Action[],
): Promise<void> {
  // Only these two actions take an etcd member down: "etcd" replaces its data, and "containerd" ends all containers.
  const risky = actions.filter((action) => action === "containerd" || action === "etcd");
  if (risky.length === 0) return;
  const { spec, hosts, patient, say } = context;
  // An existing etcd, which the user manages, may have a member on this host too.
  if (risky.includes("containerd")) await guardExistingEtcd(spec, hosts, patient.name, "restart");
  const values = { ...patient.values, REMEDIES: risky.join(" "), ONLY_CHECK: "yes" } as const;
  for (const text of warningsIn(await hosts.run(patient.name, "repair", values)))
    say(`warning: ${text}`);
}

/** Writes or removes the host's marker of an unfinished repair. */
export function setRepairMarker(context: RepairContext, point: "begin" | "end"): Promise<void> {
  // The step writes the marker at every call, so a call without remedies does just that. The remedy "end" removes the marker.
  return applyRemedies(context, point === "end" ? "end" : "");
}

/** Carries out one action. @throws Failure with the message of the step that has failed. */
export async function performAction(context: RepairContext, action: Action): Promise<void> {
  const { hosts, patient } = context;
  if (action === "metadata") return applyMetadata(context);
  const step = stepOf(action);
  const recordedCall = step === undefined ? undefined : patient.callOf(step);
  if (recordedCall === undefined)
    return applyRemedies(context, action, await valuesFor(context, action));
  // RUN_AGAIN is the advice in the step's error messages, which would otherwise tell the user to run `pulumi up` again.
  const RUN_AGAIN = `run \`kubeadm-ha repair ${patient.name}\` again`;
  await hosts.repeat(patient.name, {
    ...recordedCall,
    input: assignments({ RUN_AGAIN }) + recordedCall.input,
  });
}

/** Runs the step `repair`, and notes the directories into which it has moved damaged files, even if the step then fails. */
async function applyRemedies(
  { hosts, patient, report }: RepairContext,
  REMEDIES: string,
  furtherValues: Partial<Values<"repair">> = {},
): Promise<void> {
  const values = { ...patient.values, REMEDIES, ...furtherValues };
  const result = await hosts.run(patient.name, "repair", values).catch(asFailure);
  const printed = result instanceof Failure ? result.printed : result;
  // For each such directory, the step prints the word "aside", a tab and the path.
  for (const [, directory = ""] of printed.matchAll(/^aside\t(.+)$/gm)) {
    if (!report.putAside.includes(directory)) report.putAside.push(directory);
  }
  if (result instanceof Failure) throw result;
}

/** Returns the further parameters that a remedy needs. */
async function valuesFor(
  context: RepairContext,
  action: Action,
): Promise<Partial<Values<"repair">>> {
  const { name, values, applied: state } = context.patient;
  if (action === "binaries") {
    const prepare = state.applied(`${name}-prepare`);
    return {
      APT_SOURCE: prepare?.APT_SOURCE ?? "",
      KUBERNETES_REPOSITORY: prepare?.KUBERNETES_REPOSITORY ?? "",
      KUBELET_REPOSITORY: prepare?.KUBELET_REPOSITORY ?? "",
      PROXY_EXCEPTIONS: prepare?.PROXY_EXCEPTIONS ?? "",
    };
  }
  if (action !== "certificates" && action !== "credential") return {};
  const join = state.applied(`${name}-join`);
  const update = state.applied(`${name}-update`);
  // These two remedies replace a node's certificates or its kubelet's credential. A control plane node issues them itself, with kubeadm's
  // current configuration. A worker must join again.
  if (values.ROLE === "control-plane")
    return { KUBEADM_CONFIG: update?.KUBEADM_CONFIG ?? "", PATCHES: update?.PATCHES ?? "" };
  return {
    JOIN_KUBECONFIG: await issueJoinCredential(context),
    JOIN_CONFIG: join?.KUBEADM_CONFIG ?? "",
    PATCHES: join?.PATCHES ?? "",
  };
}

/** Lets a control plane node issue a join credential for the worker, and returns its kubeconfig. */
async function issueJoinCredential(context: RepairContext): Promise<string> {
  const { hosts, patient } = context;
  const { applied: state } = patient;
  const { printed } = await onFirstWorkingHost(controlPlanesToAsk(context), ({ name }) => {
    const parameters = joinCredentialParameters([patient.name], {
      address: state.applied(`${name}-join`)?.ADDRESS ?? "",
      version: state.applied(`${name}-prepare`)?.KUBERNETES_VERSION ?? "",
      clusterName: state.cluster,
      endpoint: state.applied(`${patient.name}-join`)?.ENDPOINT ?? "",
    });
    return hosts.run(name, "issue-kubeconfig", parameters);
  });
  return printed;
}

/** Makes sure that the Node exists, and gives it the labels and taints that the last run's step `reconcile-members` gave it. */
async function applyMetadata(context: RepairContext): Promise<void> {
  const { hosts, patient } = context;
  const { applied: state } = patient;
  await applyRemedies(context, "registration");
  const lastReconciliation = state.applied("reconcile-members") ?? {};
  // NODES has a line for each node, which begins with its name. Only this host's line is passed on, so no other Node changes.
  const nodeLine = lastReconciliation.NODES?.split("\n").find((line) =>
    line.startsWith(`${patient.name} `),
  );
  // Without a line, the run that joined this node has stopped before `reconcile-members`. The next run will set the labels and taints.
  if (nodeLine === undefined) return;
  const values = { ...(lastReconciliation as Values<"reconcile-members">), NODES: `${nodeLine}\n` };
  const run = ({ name }: HostSpec): Promise<string> =>
    hosts.run(name, "reconcile-members", { ...values, ONLY_METADATA: "yes" });
  await onFirstWorkingHost(controlPlanesToAsk(context), run);
}
