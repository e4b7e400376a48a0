import type { ClientAccess } from "../../components/outputs";
import { yamlDocument } from "../../components/text/yaml";
import { jsonText } from "../../config/json";
import type { NamedSpec } from "../../config/schema/spec";
import { alertsOf } from "./alerts";
import { chartValues } from "./chartValues";
import { dashboard } from "./dashboard";
import { accessFiles, scrapeJobs } from "./jobs";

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
