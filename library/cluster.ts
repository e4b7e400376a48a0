// The component that users create in their own Pulumi programs. It takes the settings of a stack file as arguments, and
// components/createCluster.ts registers the resources.
import type * as pulumi from "@pulumi/pulumi";

import { createCluster } from "../components/createCluster";
import { readState } from "../components/engine/readState";
import type { ClusterOutputs } from "../components/resources/run/clusterOutputs";
import { requireNodeVersion } from "../config/common/nodeVersion";
import type { HighlyAvailableClusterArgs } from "./args";
import { ClusterComponent } from "./clusterComponent";
import { configOfArgs } from "./configOfArgs";
import { refuseLossOfEtcd } from "./quorum";

/**
 * A highly available Kubernetes cluster on Linux hosts that are reachable by SSH, which the same program may create.
 *
 * `dependsOn: [cluster]` and {@link kubeconfig} wait until the cluster works.
 *
 * The component's name cannot change, because it is a part of the names of all its resources. Pulumi would delete the resources with the
 * old names, and so erase the hosts. A run therefore refuses a new name for the same machines.
 */
export class HighlyAvailableCluster extends ClusterComponent {
  constructor(
    name: string,
    args: HighlyAvailableClusterArgs,
    opts?: pulumi.ComponentResourceOptions,
  ) {
    super(name, (parent) => register(name, args, parent), opts);
  }
}

/** Validates the arguments, reads what earlier runs have left in Pulumi's state, and registers the cluster's resources. */
async function register(
  name: string,
  args: HighlyAvailableClusterArgs,
  parent: pulumi.Resource,
): Promise<ClusterOutputs> {
  requireNodeVersion();
  const [config, state] = await Promise.all([configOfArgs(name, args), readState(name, parent)]);
  refuseLossOfEtcd(name, state, config);
  return createCluster(name, config, state, parent);
}
