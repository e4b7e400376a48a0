import { chartsOf } from "../../charts/chartsOf";
import type { Problem } from "../problem";
import type { Settings } from "./rule";

/** A release's name and its namespace identify its record in the cluster. Helm limits the name to 53 characters. */
export function releaseProblems(settings: Settings<"addons" | "network">): Problem[] {
  const charts = chartsOf(settings);
  return charts.flatMap((entry) => {
    const { release, namespace } = entry;
    const path = `${entry.path}.release`;
    const first = charts.find((one) => one.release === release && one.namespace === namespace);
    if (release.length > 53) {
      return [{ path, message: "is missing, and the add-on's name is too long for a release" }];
    }
    const message = `${release} in the namespace ${namespace} is also the release of ${first?.path ?? ""}; choose another name`;
    return first === entry ? [] : [{ path, message }];
  });
}
