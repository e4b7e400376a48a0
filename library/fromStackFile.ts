import * as pulumi from "@pulumi/pulumi";

import { isMocked } from "../components/engine/isMocked";
import { shortenStackTraces } from "../components/engine/stackTraces";
import { HighlyAvailableCluster } from "../components/highlyAvailableCluster";
import type { ClientAccess, Health, Inventory, NodeAddress } from "../components/state/outputs";
import { resolveConfig } from "../config/clusterConfig";
import { readStackFile } from "../config/readStackFile";

/** The outputs of a stack whose cluster is in its stack file. */
export interface StackOutputs {
  /** Where the Kubernetes API is reached: `https://host:port`. */
  readonly endpoint: string;
  /** An administrator's kubeconfig (secret), once the cluster works. */
  readonly kubeconfig: pulumi.Output<string>;
  /** The control planes and the workers. */
  readonly nodes: readonly NodeAddress[];
  /** Where an external or existing etcd serves the API servers; empty with stacked etcd. */
  readonly etcdEndpoints: readonly string[];
  /** What the last verification found, and when. */
  readonly health: pulumi.Output<Health>;
  /** Hosts, roles and logins. */
  readonly inventory: Inventory;
  /** How Prometheus logs in to Kubernetes' components (secret); only with the setting `monitoring`. */
  readonly monitoring?: pulumi.Output<ClientAccess>;
}

/**
 * Creates the cluster of the stack file, as a whole program: `module.exports = clusterFromStackFile()`. Unless that is an inline program
 * of the Automation API, it also shortens the stack traces of this process, which makes large clusters faster.
 */
export function clusterFromStackFile(): StackOutputs {
  // The process of an inline program is the caller's, and its SDK has no engine of its own.
  if (!isMocked() && pulumi.runtime.hasEngine()) shortenStackTraces();
  // The name is the same in every stack: it is part of the identity of all resources.
  const cluster = new HighlyAvailableCluster("cluster", resolveConfig(readStackFile()));
  const { endpoint, kubeconfig, nodes, etcdEndpoints, health, inventory, monitoring } = cluster;
  // Pulumi warns of undefined outputs in every run.
  const optional = monitoring && { monitoring };
  return { endpoint, kubeconfig, nodes, etcdEndpoints, health, inventory, ...optional };
}
