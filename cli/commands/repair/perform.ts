// Carries out the actions of a repair on the hosts.
import type { Values } from "../../../components/steps/steps";
import { assignments } from "../../../components/text/assignments";
import type { HostSpec } from "../../../config/schema/spec";
import { onFirst } from "../../shared/hosts/firstHost";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import { stepOf, type Action } from "./actions";
import type { Patient } from "./patient";

/** Where actions run. */
export interface Site {
  readonly hosts: Pick<StackHosts, "run" | "repeat">;
  readonly patient: Patient;
  /** The control planes that may be asked about the cluster, the best first. */
  readonly controlPlanes: readonly HostSpec[];
}

/** Lets the host check that these actions risk neither etcd's quorum nor its last good copy. @throws Failure if they would. */
export async function checkActions(
  { hosts, patient }: Site,
  actions: readonly Action[],
): Promise<void> {
  const guarded = actions.filter((action) => action === "containerd" || action === "etcd");
  if (guarded.length === 0) return;
  const values = { ...patient.values, REMEDIES: guarded.join(" "), ONLY_CHECK: "yes" } as const;
  await hosts.run(patient.name, "repair", values);
}

/**
 * @param action `begin` and `end` write and remove the marker of an unfinished repair.
 * @returns what the host has printed.
 */
export async function perform(site: Site, action: Action | "begin" | "end"): Promise<string> {
  const { hosts, patient } = site;
  if (action === "metadata") return applyMetadata(site);
  const step = action === "begin" || action === "end" ? undefined : stepOf(action);
  const call = step === undefined ? undefined : patient.callOf(step);
  if (call === undefined) {
    const REMEDIES = action === "begin" ? "" : action;
    return hosts.run(patient.name, "repair", {
      ...patient.values,
      REMEDIES,
      ...valuesFor(patient, action),
    });
  }
  const RUN_AGAIN = `run \`kubeadm-ha repair ${patient.name}\` again`;
  return hosts.repeat(patient.name, { ...call, input: assignments({ RUN_AGAIN }) + call.input });
}

/** The directories that a step's output names as put aside. */
export function putAsideIn(printed: string): readonly string[] {
  return [...printed.matchAll(/^aside\t(.+)$/gm)].map(([, directory = ""]) => directory);
}

function valuesFor({ name, applied }: Patient, action: string): Partial<Values<"repair">> {
  if (action === "certificates")
    return { KUBEADM_CONFIG: applied.applied(`${name}-update`)?.KUBEADM_CONFIG ?? "" };
  if (action !== "credential") return {};
  const join = applied.applied(`${name}-join`);
  return {
    JOIN_KUBECONFIG: applied.applied(`${name}-certificates`)?.JOIN_KUBECONFIG ?? "",
    JOIN_CONFIG: join?.KUBEADM_CONFIG ?? "",
    PATCHES: join?.PATCHES ?? "",
  };
}

async function applyMetadata({ hosts, patient, controlPlanes }: Site): Promise<string> {
  const last = patient.applied.applied("reconcile-members") ?? {};
  const own = last.NODES?.split("\n").find((line) => line.startsWith(`${patient.name} `));
  // The run that has joined this node has not got so far, and the next one does.
  if (own === undefined) return "";
  const values = { ...(last as Values<"reconcile-members">), NODES: `${own}\n` };
  const run = ({ name }: HostSpec): Promise<string> =>
    hosts.run(name, "reconcile-members", { ...values, ONLY_METADATA: "yes" });
  return (await onFirst(controlPlanes, run)).printed;
}
