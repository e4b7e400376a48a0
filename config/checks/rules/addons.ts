// Validation rules for `addons` and `metricsServer`.
import { lt } from "semver";

import type { Problem } from "../../common/problem";
import { chartsOf } from "../../facts/charts";
import { requestsServingCertificates } from "../../facts/servingCertificates";
import { addonsOf, objectsOf, takesMetricsApi } from "../../sources/addons";
import type { Settings } from "./rule";

/** Checks that the add-ons' names are unique, because each name also names a Pulumi resource. */
export function duplicateAddonProblems({ addons }: Settings<"addons">): Problem[] {
  return addons.flatMap(({ name }, index) => {
    const first = addons.findIndex((other) => other.name === name);
    const message = `${name} is also the name of addons[${first}]; choose another one`;
    return first === index ? [] : [{ path: `addons[${index}].name`, message }];
  });
}

/** Checks what metrics-server needs: kubelets whose certificates it can verify, and a version of Kubernetes that it supports. */
export function metricsServerProblems(
  settings: Settings<"metricsServer" | "kubernetes">,
): Problem[] {
  const { metricsServer, kubernetes } = settings;
  const problems: Problem[] = [];
  if (!metricsServer) return problems;
  if (!kubernetes.kubeletServingCertificates) {
    const message =
      "cannot be false with metricsServer, which verifies the kubelets' certificates; remove one of the two settings";
    problems.push({ path: "kubernetes.kubeletServingCertificates", message });
  } else if (!requestsServingCertificates(settings)) {
    // The user's own kubelet settings keep the kubelets from requesting a certificate of the cluster's CA.
    const message =
      "needs kubelets with certificates of the cluster's CA; remove your own serverTLSBootstrap or tlsCertFile and their arguments, or put your own metrics-server into `addons`";
    problems.push({ path: "metricsServer", message });
  }
  if (lt(kubernetes.version, "1.31.0")) {
    const message =
      "needs Kubernetes 1.31 or later; upgrade first, or put an older release of metrics-server into `addons`";
    problems.push({ path: "metricsServer", message });
  }
  return problems;
}

/**
 * Refuses an add-on that competes with `metricsServer`, because only one program can serve the API of `kubectl top`.
 *
 * @param source which add-ons to check: those with an inline `manifest`, or those in a `file`. Files are checked in a later call, together
 *   with the other local files.
 */
export function secondMetricsProblems(
  { metricsServer, addons }: Settings<"metricsServer" | "addons">,
  source: "manifest" | "file",
): Problem[] {
  return addons.flatMap((addon, index) => {
    if (!metricsServer || addon[source] === undefined) return [];
    const objects = addonsOf({ addons: [addon] }).flatMap((parsed) => objectsOf(parsed));
    const apiService = objects.find(takesMetricsApi);
    if (apiService === undefined) return [];
    const message = `${addon.file ?? addon.name}, line ${apiService.line}: this add-on and metricsServer both provide the APIService ${apiService.name}; set metricsServer: false, or remove the APIService from the add-on`;
    return [{ path: `addons[${index}].${source}`, message }];
  });
}

/**
 * Checks the release names of Helm charts. A name must fit Helm's 53 characters. It must also be unique in its namespace, because the two
 * together identify the release. The pod network can be a chart too, so this rule reads `network`.
 */
export function releaseProblems(settings: Settings<"addons" | "network">): Problem[] {
  const charts = chartsOf(settings);
  return charts.flatMap((entry) => {
    const { release, namespace } = entry;
    const path = `${entry.path}.release`;
    const first = charts.find(
      (other) => other.release === release && other.namespace === namespace,
    );
    // The schema limits an explicit `release`, so a name that is too long is the default: the add-on's name.
    if (release.length > 53) {
      return [{ path, message: "is missing, and the add-on's name is too long for a release" }];
    }
    const message = `${release} in the namespace ${namespace} is also the release of ${first?.path ?? ""}; choose another name`;
    return first === entry ? [] : [{ path, message }];
  });
}
