// Reads from Pulumi's state which steps `pulumi up` has completed on each host.
import type { Role } from "../../../config/facts/topology";
import type { ClusterState } from "./state";

/** What Pulumi's state knows of the runs on a host. Steps are named by the end of their resources' names, such as `prepare`. */
export interface AppliedHost {
  readonly clusterId: string;
  /** The host was prepared by a release of kubeadm-ha that wrote no baselines. */
  readonly isOfOlderVersion: boolean;
  /** The steps that the host's role needs, and that have never succeeded. */
  readonly missing: readonly string[];
  /** The steps that have succeeded and have written a baseline. */
  readonly withBaseline: readonly string[];
}

/** The steps that every host of a role needs, besides `prepare`. */
const requiredSteps: Readonly<Record<Role, readonly string[]>> = {
  "load-balancer": ["configure"],
  etcd: ["certificates", "join"],
  "control-plane": ["certificates", "update", "join"],
  worker: ["certificates", "join", "update"],
};
/** The steps that a host only has with certain settings. */
const optionalSteps = [
  "registries",
  "firewall",
  "monitoring",
  "watch-roster",
  "configure",
  "static-pods",
  "etcd-guard",
  "schedule-backups",
];

/** Returns the hosts that a run has prepared, by name. Changes of the settings that no run has applied do not count. */
export function appliedHosts({ component, resources }: ClusterState): Map<string, AppliedHost> {
  // A step is a resource of the type Command, called COMPONENT-HOST-STEP, with its parameters in `stdin`. A host in maintenance has
  // Commands that never ran. Such a Command has no input `create`.
  const stdinByResource = new Map(
    resources
      .filter(({ type, inputs }) => type === "command:remote:Command" && "create" in inputs)
      .map(({ name, inputs }) => [name, String(inputs["stdin"])]),
  );
  const hosts = new Map<string, AppliedHost>();
  // Every host has one step `prepare`, whose name and parameters tell the host's name and role.
  for (const [resource, stdin] of stdinByResource) {
    if (!resource.endsWith("-prepare")) continue;
    const host = resource.slice(component.length + 1, -"-prepare".length);
    const role = stepParameter(stdin, "ROLE") as Role;
    const hasRun = (step: string): boolean => stdinByResource.has(`${component}-${host}-${step}`);
    // A control plane node that is also a load balancer needs the load balancer's step `configure` too.
    const hasBalancer = stepParameter(stdin, "HAS_LOAD_BALANCER") === "yes";
    const needed = [...requiredSteps[role], ...(hasBalancer ? ["configure"] : [])];
    const completedSteps = [...new Set(["prepare", ...needed, ...optionalSteps])].filter(hasRun);
    const hasBaseline = (step: string): boolean => {
      if (role === "etcd") return true;
      // On a Kubernetes node, `join` writes the baseline of `update`, and none of its own. So `update` has no baseline before the join.
      if (step === "join") return false;
      return step === "update" ? hasRun("join") : true;
    };
    hosts.set(host, {
      clusterId: stepParameter(stdin, "CLUSTER_ID"),
      isOfOlderVersion: stepParameter(stdin, "BASELINE") === "",
      missing: needed.filter((step) => !hasRun(step)),
      withBaseline: completedSteps.filter(hasBaseline),
    });
  }
  return hosts;
}

/** Reads a parameter, such as `ROLE='worker'`, from a step's standard input. The value must be one word. A missing one is empty. */
export function stepParameter(stdin: string, name: string): string {
  return new RegExp(`^${name}='([^']*)'$`, "m").exec(stdin)?.[1] ?? "";
}
