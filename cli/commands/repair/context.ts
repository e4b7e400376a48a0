// What the files of `kubeadm-ha repair` pass to each other.
import type { HostSpec, Spec } from "../../../config/schema/spec";
import type { Status } from "../../shared/health/status";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import type { StackOptions } from "../../shared/project/stack";
import type { Patient } from "./patient";
import type { ForcedActions } from "./plan";
import type { RepairReport } from "./report";

/** The options of `kubeadm-ha repair` that decide what it does. */
export interface RepairOptions extends StackOptions, ForcedActions {
  readonly dryRun?: true;
}

/** What a repair works with. */
export interface RepairContext {
  readonly spec: Spec;
  readonly hosts: Pick<StackHosts, "run" | "repeat">;
  readonly patient: Patient;
  readonly options: RepairOptions & { readonly stack: string };
  /** Collects what the repair finds and does. */
  readonly report: RepairReport;
  /** Checks the cluster once, as `kubeadm-ha status` does. */
  readonly status: () => Promise<Status>;
  readonly say: (line: string) => void;
  /** Asks the user whether to go on. @throws Failure if the answer is no. */
  readonly confirm: () => Promise<void>;
}

/** Returns the control plane nodes that may be asked about the cluster: those whose step `join` has run. The patient comes last. */
export function controlPlanesToAsk({ spec, patient }: RepairContext): readonly HostSpec[] {
  const rankOf = ({ name }: HostSpec): number => (name === patient.name ? 1 : 0);
  return spec.controlPlanes
    .filter(({ name, maintenance }) => !maintenance && patient.applied.applied(`${name}-join`))
    .toSorted((a, b) => rankOf(a) - rankOf(b));
}
