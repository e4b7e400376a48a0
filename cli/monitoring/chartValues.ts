import type { NamedSpec } from "../../config/schema/spec";
import { etcdHostsOf } from "../../config/facts/topology";
import { isEnabled } from "../status/expected";
import type { Alert } from "./alerts";
import { hostJobs } from "./jobs";

/**
 * Values for the Helm chart kube-prometheus-stack. It finds Kubernetes' components and a stacked etcd itself, and has alerts for them. Here is
 * what it cannot know.
 *
 * @param alerts those about hosts.
 */
export function chartValues(spec: NamedSpec, alerts: readonly Alert[]): unknown {
  const etcd = etcdHostsOf(spec).map(({ address }) => address);
  return {
    ...(etcd.length > 0 && { kubeEtcd: { endpoints: etcd } }),
    ...(spec.etcd.topology === "existing" && { kubeEtcd: { enabled: false } }),
    ...(!isEnabled(spec, "proxy") && { kubeProxy: { enabled: false } }),
    prometheus: { prometheusSpec: { additionalScrapeConfigs: hostJobs(spec) } },
    additionalPrometheusRulesMap: {
      "kubeadm-ha": { groups: [{ name: "kubeadm-ha", rules: alerts }] },
    },
  };
}
