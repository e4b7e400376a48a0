import type { Problem } from "../../common/problem";
import { valueAt } from "../../common/tree";
import { ipv6AddressOf } from "../../facts/dualStack";
import { requestsServingCertificates } from "../../facts/servingCertificates";
import { readKubernetes } from "../../schema/fragments/fragments";
import { canonicalAddress } from "../../schema/ipv6";
import type { Settings } from "./rule";

/**
 * A kubelet's serving certificate has its node's name and addresses, and is of the same CA as those of the API servers. So a worker that
 * shares a name with the API could pose as the API. Control planes have the API's certificates anyway, and other rules keep workers
 * apart from the endpoint and the load balancers.
 */
export function workerNameProblems(
  settings: Settings<"kubernetes" | "metricsServer" | "profile" | "hosts">,
): Problem[] {
  const kubernetes = readKubernetes(settings.kubernetes).settings;
  if (!requestsServingCertificates({ ...settings, kubernetes })) return [];
  const certSANs = valueAt(kubernetes, "cluster.apiServer.certSANs");
  const usersNames = Array.isArray(certSANs) ? certSANs.map(String) : [];
  const apiNames = usersNames.map((name) => canonicalAddress(name).toLowerCase());
  const serviceName = /^kubernetes(\.default(\.svc(\..+)?)?)?$/;
  return settings.hosts
    .filter(({ role }) => role === "worker")
    .flatMap(({ path, host }) =>
      Object.entries({ name: host.name, address: host.address, ipv6Address: ipv6AddressOf(host) })
        .filter(
          ([, value]) =>
            value !== undefined && (serviceName.test(value) || apiNames.includes(value)),
        )
        .map(([key, value]) => ({
          path: `${path}.${key}`,
          message: `${value} also names the Kubernetes API, so this worker could pose as the API with its serving certificate; change it here, or in kubernetes.cluster.apiServer.certSANs`,
        })),
    );
}
