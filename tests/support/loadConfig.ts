import { resolveConfig, type ClusterConfig } from "../../config/clusterConfig";
import { readStackFile } from "../../config/readStackFile";

/** What `clusterFromStackFile` begins with. */
export function loadConfig(): ClusterConfig {
  return resolveConfig(readStackFile());
}
