import type { Role } from "../../../config/facts/topology";
import type { ClusterState } from "./state";

/** What Pulumi's state knows of the runs on a host. Steps are named by the end of their resources' names, such as `prepare`. */
export interface AppliedHost {
  readonly clusterId: string;
  /** Its preparation was one of a version that writes no baselines. */
  readonly isOfOlderVersion: boolean;
  /** The steps that every host of its kind needs, and that have never succeeded. */
  readonly missing: readonly string[];
  /** The steps that have succeeded, and whose work is compared. */
  readonly withBaseline: readonly string[];
}

const requiredSteps: Readonly<Record<Role, readonly string[]>> = {
  "load-balancer": ["configure"],
  etcd: ["certificates", "join"],
  "control-plane": ["certificates", "update", "join"],
  worker: ["certificates", "join", "update"],
};
const optionalSteps = [
  "registries",
  "firewall",
  "monitoring",
  "configure",
  "static-pods",
  "etcd-guard",
  "schedule-backups",
];

/** The hosts that a run has prepared, by name. Changes of the settings that no run has applied do not count. */
export function appliedHosts({ component, resources }: ClusterState): Map<string, AppliedHost> {
  // A host in maintenance has Commands that never ran. They have no `create`.
  const stdinByResource = new Map(
    resources
      .filter(({ type, inputs }) => type === "command:remote:Command" && "create" in inputs)
      .map(({ name, inputs }) => [name, String(inputs["stdin"])]),
  );
  const hosts = new Map<string, AppliedHost>();
  for (const [resource, stdin] of stdinByResource) {
    if (!resource.endsWith("-prepare")) continue;
    const host = resource.slice(component.length + 1, -"-prepare".length);
    const role = parameter(stdin, "ROLE") as Role;
    const hasRun = (step: string): boolean => stdinByResource.has(`${component}-${host}-${step}`);
    const hasBalancer = parameter(stdin, "HAS_LOAD_BALANCER") === "yes";
    const needed = [...requiredSteps[role], ...(hasBalancer ? ["configure"] : [])];
    const steps = [...new Set(["prepare", ...needed, ...optionalSteps])].filter(hasRun);
    // The join of a node has no baseline of its own: it writes that of the update.
    const hasBaseline = (step: string): boolean =>
      role === "etcd" || (step !== "join" && (step !== "update" || hasRun("join")));
    hosts.set(host, {
      clusterId: parameter(stdin, "CLUSTER_ID"),
      isOfOlderVersion: parameter(stdin, "BASELINE") === "",
      missing: needed.filter((step) => !hasRun(step)),
      withBaseline: steps.filter(hasBaseline),
    });
  }
  return hosts;
}

/** A parameter that is a single word; empty if the step did not have it. */
export function parameter(stdin: string, name: string): string {
  return new RegExp(`^${name}='([^']*)'$`, "m").exec(stdin)?.[1] ?? "";
}
