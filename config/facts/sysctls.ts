// The sysctls that the cluster's own programs set or rely on. Validation compares the user's `sysctls` with these.
import { valueAt } from "../common/tree";
import type { Spec } from "../schema/spec";
import { usesIpvs } from "./ipvs";

type Cluster = Pick<Spec, "kubernetes" | "network">;
type Values = Readonly<Record<string, number>>;

/** The minimums of two inotify limits. `scripts/node/inotify.sh` raises lower values to these whenever the kubelet starts. */
export const lowestSysctls: Values = {
  "fs.inotify.max_user_instances": 8192,
  "fs.inotify.max_user_watches": 524_288,
};

/** The kubelet sets these sysctls. With `protectKernelDefaults` it does not start if one differs. */
const ofKubelet = {
  "vm.overcommit_memory": 1,
  "vm.panic_on_oom": 0,
  "kernel.panic": 10,
  "kernel.panic_on_oops": 1,
  "kernel.keys.root_maxkeys": 1_000_000,
  "kernel.keys.root_maxbytes": 25_000_000,
};
const ofPodNetwork = {
  "net.bridge.bridge-nf-call-iptables": 1,
  "net.bridge.bridge-nf-call-ip6tables": 1,
  "net.ipv4.ip_forward": 1,
  "net.ipv4.conf.all.forwarding": 1,
  "net.ipv4.conf.default.forwarding": 1,
};
const ofDualStack = {
  "net.ipv6.conf.all.forwarding": 1,
  "net.ipv6.conf.default.forwarding": 1,
  "net.ipv6.conf.all.disable_ipv6": 0,
  "net.ipv6.conf.default.disable_ipv6": 0,
};
const ofCilium = {
  "net.core.bpf_jit_enable": 1,
  "net.ipv4.conf.all.rp_filter": 0,
  "net.ipv4.fib_multipath_use_neigh": 1,
  "kernel.unprivileged_bpf_disabled": 1,
  "kernel.timer_migration": 0,
};
const ofIpvs = {
  "net.ipv4.vs.conntrack": 1,
  "net.ipv4.vs.expire_nodest_conn": 1,
  "net.ipv4.vs.expire_quiescent_template": 1,
};

/** The sysctls that a cluster with these settings needs, by the component that needs them. */
export function requiredSysctlsOf({ kubernetes, network }: Cluster): Map<string, Values> {
  const required = new Map<string, Values>([
    ["the kubelet", ofKubelet],
    ["the pod network", ofPodNetwork],
  ]);
  if (network.ipv6 !== undefined) required.set("dual stack", ofDualStack);
  if (network.cni.plugin === "cilium") required.set("Cilium", ofCilium);
  if (usesIpvs(kubernetes)) required.set("kube-proxy", ofIpvs);
  return required;
}

const kubeProxyKeyBySysctl = {
  "net.nf_conntrack_max": "conntrack.maxPerCore",
  "net.netfilter.nf_conntrack_max": "conntrack.maxPerCore",
  "net.netfilter.nf_conntrack_tcp_timeout_established": "conntrack.tcpEstablishedTimeout",
  "net.netfilter.nf_conntrack_tcp_timeout_close_wait": "conntrack.tcpCloseWaitTimeout",
};

/**
 * Returns the sysctls that kube-proxy sets at each start, each with the key in `kubernetes.kubeProxy` that decides its value. A sysctl
 * whose key is `0` or `0s` is left out, because kube-proxy then leaves it alone. Without kube-proxy the result is empty.
 */
export function conntrackSysctlsOf({
  kubernetes,
  network: { cni },
}: Cluster): Record<string, string> {
  const isReplacedByCilium = cni.plugin === "cilium" && cni.replaceKubeProxy;
  if (isReplacedByCilium || valueAt(kubernetes.cluster, "proxy.disabled") === true) return {};
  const isZero = (key: string): boolean => /^0s?$/.test(String(valueAt(kubernetes.kubeProxy, key)));
  return Object.fromEntries(Object.entries(kubeProxyKeyBySysctl).filter(([, key]) => !isZero(key)));
}
