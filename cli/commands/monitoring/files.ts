import type { ClientAccess } from "../../../components/state/outputs";
import { yamlDocument } from "../../../components/text/yaml";
import { jsonText } from "../../../config/common/json";
import { etcdHostsOf } from "../../../config/facts/topology";
import type { NamedSpec } from "../../../config/schema/spec";
import { isEnabled } from "../status/expected";
import { alertsOf, type Alert } from "./alerts";
import { dashboard } from "./dashboard";
import { accessFiles, hostJobs, scrapeJobs } from "./jobs";

/**
 * The files that make a cluster known to the user's monitoring, by name.
 *
 * @param runbooks address of the page with the runbooks, for the alerts' links.
 */
export function monitoringFiles(
  spec: NamedSpec,
  access: ClientAccess,
  runbooks: string,
): Readonly<Record<string, string>> {
  const alerts = alertsOf(spec, { source: "all", runbooks });
  return {
    "scrape.yml": yamlDocument({ scrape_configs: scrapeJobs(spec) }),
    "rules.yml": yamlDocument({ groups: [{ name: `kubeadm-ha-${spec.name}`, rules: alerts }] }),
    "dashboard.json": jsonText(dashboard(spec)),
    "values.yaml": yamlDocument(chartValues(spec, alertsOf(spec, { source: "hosts", runbooks }))),
    [accessFiles.caCertificate]: access.caCertificate,
    [accessFiles.clientCertificate]: access.clientCertificate,
    [accessFiles.clientKey]: access.clientKey,
  };
}

/**
 * Values for the Helm chart kube-prometheus-stack. It finds Kubernetes' components and a stacked etcd itself, and has alerts for them. Here is
 * what it cannot know.
 *
 * @param alerts those about hosts.
 */
function chartValues(spec: NamedSpec, alerts: readonly Alert[]): unknown {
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
