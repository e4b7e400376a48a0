import * as pulumi from "@pulumi/pulumi";

import { createCluster } from "../components/createCluster";
import { readState } from "../components/engine/readState";
import { shortenStackTracesOfProgram } from "../components/engine/stackTraces";
import { clusterAddressesOf, inventoryOf } from "../components/resources/hosts/inventory";
import type { ClientAccess } from "../components/state/outputs";
import { resolveConfig } from "../config/clusterConfig";
import { readStackFile } from "../config/readStackFile";
import { ClusterComponent } from "./clusterComponent";
import type { StackOutputs } from "./stackOutputs";

/** The component's name is the same in every stack, because it is a part of the identity of all resources. */
const name = "cluster";

/**
 * Creates the cluster of the stack file, as a whole program: `module.exports = clusterFromStackFile()`. Unless that is an inline program
 * of the Automation API, the function also shortens the stack traces of this process, which makes large clusters faster.
 */
export function clusterFromStackFile(): StackOutputs {
  shortenStackTracesOfProgram();
  const config = resolveConfig(readStackFile());
  const { kubeconfig, health, monitoring } = new ClusterComponent(name, async (parent) =>
    createCluster(name, config, await readState(name, parent), parent),
  );
  // A stack file has all addresses, so these outputs need not wait for the component.
  const { endpoint, nodes, etcdEndpoints } = clusterAddressesOf(config);
  return {
    endpoint,
    kubeconfig,
    // Pulumi prints the outputs between the plan and its question. A secret takes one line there, and a list of hosts would fill the screen.
    nodes: pulumi.secret(nodes),
    etcdEndpoints,
    health,
    inventory: pulumi.secret(inventoryOf(config)),
    // Pulumi would warn of an undefined output in every run.
    ...(config.spec.monitoring && { monitoring: monitoring as pulumi.Output<ClientAccess> }),
  };
}
