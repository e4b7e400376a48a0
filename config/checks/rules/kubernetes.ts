// Validation rules for `kubernetes.cluster.etcd` and `kubernetes.certificates`.
import { argumentsOf } from "../../common/extraArgs";
import type { Problem } from "../../common/problem";
import { valueAt } from "../../common/tree";
import { kubeadmApi, kubeadmValidityHours } from "../../constants/versions";
import type { Settings } from "./rule";

/** The arguments of a stacked etcd that the user must not change, because kubeadm-ha's scripts rely on their values. */
const fixedEtcdArguments: readonly string[] = [
  "name",
  "data-dir",
  "wal-dir",
  "initial-cluster",
  "initial-cluster-state",
];

/** Checks kubeadm's `etcd.local`: only a stacked etcd can have it, and it must leave the fixed arguments alone. */
export function localEtcdProblems({
  etcd,
  kubernetes,
}: Settings<"etcd" | "kubernetes">): Problem[] {
  if (etcd.topology === "stacked")
    return fixedArgumentProblems(valueAt(kubernetes, "cluster.etcd.local"));
  const message = "is only for stacked etcd; set etcd instead";
  // An empty `cluster.etcd:` is refused too, because it would remove the external etcd from the API servers' settings.
  if (valueAt(kubernetes, "cluster.etcd") === null)
    return [{ path: "kubernetes.cluster.etcd", message }];
  if (valueAt(kubernetes, "cluster.etcd.local") === undefined) return [];
  return [{ path: "kubernetes.cluster.etcd.local", message }];
}

/** Refuses the fixed arguments among the `extraArgs` of `etcd.local`. */
function fixedArgumentProblems(localEtcd: unknown): Problem[] {
  return argumentsOf(localEtcd).flatMap(([name, value]) => {
    // kubeadm-ha sets this value itself (components/render/kubernetes/kubeadmCluster.ts), so the user may repeat it.
    const repeatsOurValue = name === "initial-cluster-state" && value === "existing";
    if (!fixedEtcdArguments.includes(String(name)) || repeatsOurValue) return [];
    const message = `${String(name)} must keep its default; remove this argument`;
    return [{ path: "kubernetes.cluster.etcd.local.extraArgs", message }];
  });
}

/** Checks that certificates are renewed before they expire, and that this kubeadm can set their validity. */
export function certificateProblems({ kubernetes }: Settings<"kubernetes">): Problem[] {
  const { version, certificates } = kubernetes;
  const { validityHours, earlyRenewalHours } = certificates;
  const path = "kubernetes.certificates";
  if (earlyRenewalHours >= validityHours) {
    const message = `${earlyRenewalHours} is too high; it must be less than ${path}.validityHours, ${validityHours}`;
    return [{ path: `${path}.earlyRenewalHours`, message }];
  }
  // v1beta3 is the configuration API of kubeadm before 1.31. It has no setting for the validity, which is always a year.
  if (kubeadmApi(version) === "v1beta3" && validityHours !== kubeadmValidityHours) {
    const message = `kubeadm ${version} only issues certificates for a year; remove this setting`;
    return [{ path: `${path}.validityHours`, message }];
  }
  return [];
}
