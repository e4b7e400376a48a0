import type { ClientAccess } from "../../../components/state/outputs";
import { yamlDocument } from "../../../components/text/yaml";
import { jsonText } from "../../../config/common/json";
import { etcdHostsOf } from "../../../config/facts/topology";
import type { NamedSpec } from "../../../config/schema/spec";
import { isKubeadmAddonEnabled } from "../../shared/health/expected";
import { alertsOf, type Alert } from "./alerts";
import { dashboard } from "./dashboard";
import { accessFiles, hostJobs, scrapeJobs } from "./jobs";

/**
 * Renders the files that `kubeadm-ha monitoring` writes, by file name. scrape.yml and rules.yml are for a plain Prometheus, values.yaml is
 * for the Helm chart kube-prometheus-stack, and dashboard.json is for Grafana.
 *
 * @param access the certificates and the key with which Prometheus logs in to Kubernetes' components.
 * @param runbooks the address of the page with the runbooks, for the alerts' links.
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
 * Returns values for the Helm chart kube-prometheus-stack. The chart finds Kubernetes' components and a stacked etcd itself, and has alerts
 * for them, so the values only add what the chart cannot know.
 *
 * @param alerts the alerts that the chart lacks, which `alertsOf` returns for `source: "hosts"`.
 */
function chartValues(spec: NamedSpec, alerts: readonly Alert[]): unknown {
  const etcdAddresses = etcdHostsOf(spec).map(({ address }) => address);
  return {
    // The chart cannot find an external etcd, so it gets the addresses. An etcd that the user manages is not scraped.
    ...(etcdAddresses.length > 0 && { kubeEtcd: { endpoints: etcdAddresses } }),
    ...(spec.etcd.topology === "existing" && { kubeEtcd: { enabled: false } }),
    ...(!isKubeadmAddonEnabled(spec, "proxy") && { kubeProxy: { enabled: false } }),
    prometheus: { prometheusSpec: { additionalScrapeConfigs: hostJobs(spec) } },
    additionalPrometheusRulesMap: {
      "kubeadm-ha": { groups: [{ name: "kubeadm-ha", rules: alerts }] },
    },
  };
}
