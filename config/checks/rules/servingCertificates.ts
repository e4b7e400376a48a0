import type { Problem } from "../../common/problem";
import { listAt } from "../../common/tree";
import { ipv6AddressOf } from "../../facts/dualStack";
import { requestsServingCertificates } from "../../facts/servingCertificates";
import { readKubernetes } from "../../schema/fragments/fragments";
import { canonicalAddress } from "../../schema/ipv6";
import type { Settings } from "./rule";

/**
 * Refuses a worker that shares a name or an address with the API. A kubelet's serving certificate has its node's name and addresses, and
 * comes from the same CA as the API servers' certificates, so that worker could pose as the API. Control plane nodes have the API's
 * certificates anyway, and other rules keep workers apart from the endpoint and the load balancers.
 */
export function workerNameProblems(settings: Settings<"kubernetes" | "hosts">): Problem[] {
  const kubernetes = readKubernetes(settings.kubernetes).settings;
  if (!requestsServingCertificates({ kubernetes })) return [];
  const usersNames = listAt(kubernetes, "cluster.apiServer.certSANs").map(String);
  const apiNames = usersNames.map((name) => canonicalAddress(name).toLowerCase());
  // Every API server's certificate has the names of the Service `kubernetes`, up to kubernetes.default.svc.cluster.local.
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
