// Says where a host keeps the log of each component. `kubeadm-ha logs` and `kubeadm-ha support` read the logs from there.
import { networkDaemons } from "../../../components/network/daemons";
import { stepsOf } from "../../../components/programs/roleScripts";
import { loadBalancerServices } from "../../../components/render/hosts/monitoring";
import { hasApiGuard, hasNodeGuard } from "../../../config/facts/guards";
import {
  hasEtcd,
  isKubernetesNode,
  loadBalancerOfRole,
  type Role,
} from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";

/** Where a log is on its host. */
export interface LogSource {
  /** The options of journalctl that select the log. */
  readonly journal?: readonly string[];
  /** Glob patterns of log files. */
  readonly files?: readonly string[];
}

const units = (...names: readonly string[]): LogSource => ({
  journal: names.map((name) => `--unit=${name}`),
});

/** The log files of the pods whose names begin with `name`. The kubelet keeps them as `NAMESPACE_POD_UID/CONTAINER/RESTARTS.log`. */
const pod = (name: string, namespace = "kube-system", container = name): LogSource => ({
  files: [`/var/log/pods/${namespace}_${name}-*/${container}/*.log`],
});

/** Returns the logs of the services and pods that run on hosts of a role, by the component's name. */
export function logsOf(role: Role, spec: Spec): ReadonlyMap<string, LogSource> {
  // "steps" is what kubeadm-ha's own scripts write to the journal. Every host has this log.
  const logs = new Map<string, LogSource>([["steps", { journal: ["--identifier=kubeadm-ha"] }]]);
  if (isKubernetesNode(role)) {
    for (const name of ["kubelet", "containerd"]) logs.set(name, units(name));
    for (const name of ["kube-proxy", "coredns"]) logs.set(name, pod(name));
    // "*" selects all containers of the chosen network's pod.
    for (const { name, daemonSet } of networkDaemons) {
      if (name === spec.network.cni.plugin)
        logs.set(name, pod(daemonSet.name, daemonSet.namespace, "*"));
    }
  }
  if (role === "control-plane") {
    for (const name of ["kube-apiserver", "kube-controller-manager", "kube-scheduler"]) {
      logs.set(name, pod(name));
    }
  }
  // An external etcd is a service of systemd, and a stacked etcd is a static pod.
  if (hasEtcd(role, spec)) logs.set("etcd", role === "etcd" ? units("etcd") : pod("etcd"));
  // nginx logs to files as well as to the journal.
  const balancer = loadBalancerOfRole(role, spec);
  if (balancer !== undefined) {
    const files = ["/var/log/nginx/kubernetes.log", "/var/log/nginx/error.log"];
    logs.set("load-balancer", {
      ...units(...loadBalancerServices(role, spec)),
      ...(balancer.kind === "nginx" && { files }),
    });
  }
  const guards: string[] = [];
  if (hasApiGuard(spec, balancer)) guards.push("kubeadm-ha-guard-api");
  if (balancer !== undefined && hasNodeGuard(spec)) guards.push("kubeadm-ha-guard-nodes");
  if (role === "control-plane" && spec.etcd.topology === "external")
    guards.push("kubeadm-ha-guard-etcd");
  if (guards.length > 0) logs.set("guard", units(...guards));
  return logs;
}

/** Returns the log file of each step that hosts of a role have, by the step's name. A file has the output of the step's last execution. */
export function stepLogsOf(role: Role, spec: Spec): ReadonlyMap<string, LogSource> {
  const hasLoadBalancer = loadBalancerOfRole(role, spec) !== undefined;
  // A control plane node that runs a load balancer has the steps of both roles.
  const steps = stepsOf(hasLoadBalancer ? [role, "load-balancer"] : [role]);
  return new Map(steps.map((step) => [step, { files: [`/var/log/kubeadm-ha/${step}.log`] }]));
}
