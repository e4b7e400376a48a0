import { HighlyAvailableCluster } from "./components/highlyAvailableCluster";
import { shortenStackTraces } from "./components/engine/stackTraces";
import { resolveConfig } from "./config/clusterConfig";
import { readStackFile } from "./config/readStackFile";

shortenStackTraces();

// The name is the same in every stack: it is part of the identity of all resources.
const cluster = new HighlyAvailableCluster("cluster", resolveConfig(readStackFile()));
const { endpoint, kubeconfig, nodes, etcdEndpoints, health, inventory, monitoring } = cluster;

// The outputs of the stack. Pulumi warns of undefined ones in every run.
export = {
  endpoint,
  kubeconfig,
  nodes,
  etcdEndpoints,
  health,
  inventory,
  ...(monitoring && { monitoring }),
};
