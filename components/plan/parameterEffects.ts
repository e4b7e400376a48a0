// What the change of each parameter does to a member. The types come from the steps and their builders, so a new parameter does not
// compile until it is listed here. tests/components/plan/changedSteps.test.ts holds the plan to these tables.
import type { ControlPlaneUpdate, WorkerUpdate } from "../kubernetes/render/updateParameters";
import type { BuiltParameters } from "../steps/built";
import type { Step } from "../steps/steps";
import type { Service } from "./plan";
import type { Parameters } from "./state";

/**
 * - `harmless`: nothing restarts, or the value only changes with a machine, an edit or a parameter that has a line in the plan.
 * - `read`: the plan's actions read the value, and say what its change does.
 * - a service: any change restarts or reloads that service, and the plan names `why`.
 */
export type ParameterEffect<S extends Service = Service> =
  "harmless" | "read" | { readonly service: S; readonly why: string };

type EffectsOf<S extends Step, Affected extends Service = never> = Readonly<
  Record<keyof BuiltParameters<S>, ParameterEffect<Affected>>
>;

type NamesIn<Update extends ControlPlaneUpdate<string> | WorkerUpdate> =
  keyof Update["parameters"] | keyof Update["runsAgainFor"];

/** The services that a node's update restarts. */
export type NodeService = Exclude<
  Service,
  "load-balancer" | "static-pod" | "kube-proxy" | "pod-network"
>;

/** The update of a control plane or a worker. */
export const nodeUpdateEffects: Readonly<
  Record<NamesIn<ControlPlaneUpdate<string>> | NamesIn<WorkerUpdate>, ParameterEffect<NodeService>>
> = {
  ADDRESS: "harmless",
  CLUSTER_ID: "harmless",
  // An API server reads a new certificate without a restart.
  CERTIFICATE_NAMES: "harmless",
  KUBECONFIG_USER: "harmless",
  ETCD_TOPOLOGY: "harmless",
  DRAIN_SECONDS: "harmless",
  // These four follow KUBEADM_CONFIG, KEYS_STAGE, a restore, and a run that has failed.
  VERIFY_KUBELETS: "harmless",
  NEW_TOKENS: "harmless",
  RESTORED: "harmless",
  REMOVED: "harmless",
  KUBERNETES_VERSION: "read",
  CLUSTER_VERSION: "read",
  KUBEADM_CONFIG: "read",
  OWN_CONFIG: "read",
  PATCHES: "read",
  FILES: "read",
  KUBELET_CONFIG: "read",
  KUBELET_ARGUMENTS: "read",
  IMAGES: "read",
  CONTAINERD_CONFIG: "read",
  CONTAINERD_PACKAGE: "read",
  OPEN_FILES: "read",
  PROFILE: "read",
  CERTIFICATES_UNTIL: "read",
  KEYS_STAGE: "read",
  ETCD_CAS: { service: "kube-apiserver", why: "etcd's CAs" },
};

/** The preparation of a node. A member gets its new packages and settings with its update. */
export const preparationEffects: EffectsOf<"prepare-node", "containerd"> = {
  ADOPT: "harmless",
  ROLE: "harmless",
  CLUSTER_ID: "harmless",
  ADDRESS: "harmless",
  IPV6_ADDRESS: "harmless",
  PACKAGES: "harmless",
  SERVICES: "harmless",
  SERVICE_UPDATES: "harmless",
  APT_SOURCE: "harmless",
  APT_KEY: "harmless",
  HOSTS_ENTRIES: "harmless",
  KUBERNETES_VERSION: "harmless",
  CLUSTER_VERSION: "harmless",
  KUBERNETES_REPOSITORY: "harmless",
  KUBELET_REPOSITORY: "harmless",
  SANDBOX_IMAGE: "harmless",
  SHUTDOWN_SECONDS: "harmless",
  CONTAINERD_PACKAGE: "harmless",
  CONTAINERD_CONFIG: "harmless",
  CONTAINERD_2_CONFIG: "harmless",
  OPEN_FILES: "harmless",
  LOWEST_CONTAINERD: "harmless",
  REGISTRY_MIRROR: "harmless",
  IMAGES: "harmless",
  KUBEADM_IMAGES: "harmless",
  KUBEADM_CONFIG: "harmless",
  KUBELET_ARGUMENTS: "harmless",
  HAS_ETCD: "harmless",
  EXISTING_ETCD: "harmless",
  HAS_LOAD_BALANCER: "harmless",
  APPROVES_KUBELETS: "harmless",
  // Only on a host with an HTTP proxy.
  PROXY_EXCEPTIONS: { service: "containerd", why: "the addresses that bypass it change" },
};

/** The configuration of a load balancer, which reloads. */
export const balancerEffects: EffectsOf<"configure-load-balancer", "load-balancer"> = {
  ADDRESS: "harmless",
  BALANCER_CHECK: "harmless",
  // These two follow a change of keys.
  CA_CERTIFICATE: "harmless",
  DROPPED_KEYS: "harmless",
  // The two configurations have these four.
  PORT: "harmless",
  VIRTUAL_IP: "harmless",
  VRRP_HOSTS: "harmless",
  TAKEOVER_SECONDS: "harmless",
  KIND: "read",
  BALANCER_CONFIG: { service: "load-balancer", why: "its settings" },
  KEEPALIVED_CONFIG: { service: "load-balancer", why: "the virtual IP" },
};

/** The join of a member of an external etcd, which has the parameters of `init-etcd`. */
export const etcdMemberEffects: EffectsOf<"init-etcd", "etcd"> = {
  ADDRESS: "harmless",
  CLUSTER_ID: "harmless",
  MEMBERS: "harmless",
  ETCD_VERSION: "read",
  ETCD_ENVIRONMENT: "read",
  ETCD_UNIT: { service: "etcd", why: "etcd.service" },
};

/** The step for kube-proxy, CoreDNS and the pod network. */
export const addonEffects: EffectsOf<"addons", "pod-network"> = {
  DRAIN_RBAC: "harmless",
  DNS_ADDRESS: "harmless",
  DNS_DOMAIN: "harmless",
  POD_NETWORK_HELP: "harmless",
  DUAL_STACK: "harmless",
  KUBEADM_CONFIG: "read",
  KUBE_PROXY_CONFIG: "read",
  CNI_CHART: "read",
  CNI_MANIFEST: { service: "pod-network", why: "its manifest" },
};

/** The step for metrics-server and the user's add-ons. */
export const manifestEffects: EffectsOf<"apply-manifests"> = {
  METRICS_SERVER: "read",
  ADDONS: "read",
  MAY_DELETE: "read",
};

/** The step for the user's static pods. */
export const staticPodEffects: EffectsOf<"update-static-pods"> = {
  CLUSTER_ID: "harmless",
  ENDPOINT: "harmless",
  PODS: "read",
};

/** Why a service restarts or reloads, by the parameters that a table names for it. */
export function reasonsFor(
  service: Service,
  effects: Readonly<Record<string, ParameterEffect>>,
  before: Parameters,
  after: Parameters,
): string[] {
  return Object.entries(effects).flatMap(([name, effect]) =>
    typeof effect === "object" && effect.service === service && before[name] !== after[name]
      ? [effect.why]
      : [],
  );
}
