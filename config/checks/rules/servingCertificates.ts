import { requestsServingCertificates } from "../../facts/servingCertificates";
import { readKubernetes } from "../../schema/fragments/fragments";
import { valueAt } from "../../schema/fragments/tree";
import type { Problem } from "../problem";
import type { Settings } from "./rule";

/**
 * A kubelet's serving certificate has its node's name and address, and is of the same CA as those of the API servers. So a worker that
 * shares a name with the API could pose as the API. Control planes have the API's certificates anyway.
 */
export function workerNameProblems(
  settings: Settings<"kubernetes" | "metricsServer" | "profile" | "endpoint" | "hosts">,
): Problem[] {
  const { endpoint, hosts } = settings;
  const kubernetes = readKubernetes(settings.kubernetes).settings;
  if (!requestsServingCertificates({ ...settings, kubernetes })) return [];
  const certSANs = valueAt(kubernetes, "cluster.apiServer.certSANs");
  const ofApi = ["kubernetes", endpoint ?? [], certSANs ?? []]
    .flat()
    .map((one) => String(one).toLowerCase());
  return hosts
    .filter(({ role }) => role === "worker")
    .flatMap(({ path, host }) =>
      (["name", "address"] as const)
        .filter((key) => ofApi.includes(host[key]))
        .map((key) => ({
          path: `${path}.${key}`,
          message: `${host[key]} also names the Kubernetes API, so this worker could pose as the API with its serving certificate; change it here, or in endpoint or kubernetes.cluster.apiServer.certSANs`,
        })),
    );
}
