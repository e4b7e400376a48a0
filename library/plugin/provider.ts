import * as pulumi from "@pulumi/pulumi";

import { settle } from "../../components/engine/settle";
import { clusterType } from "../../components/state/urns";
import type { HighlyAvailableClusterArgs } from "../args";
import { HighlyAvailableCluster } from "../cluster";
import schema from "./schema.json";

/**
 * The plugin's version, which does not follow the package's. Pulumi YAML refuses a schema of another version than a program's option
 * `version` names. A generated SDK has it in the name of its default provider, which a new version would replace in the state.
 */
const version = "0.1.0";

/** What lets programs in other languages use the component. */
export function clusterProvider(): pulumi.provider.Provider {
  return { version, schema: JSON.stringify({ ...schema, version }), construct };
}

async function construct(
  name: string,
  type: string,
  inputs: pulumi.Inputs,
  options: pulumi.ComponentResourceOptions,
): Promise<pulumi.provider.ConstructResult> {
  if (type !== clusterType) throw new Error(`there is no resource ${type}, only ${clusterType}`);
  // The component validates them.
  const cluster = new HighlyAvailableCluster(name, inputs as HighlyAvailableClusterArgs, options);
  const { endpoint, kubeconfig, nodes, etcdEndpoints, health, inventory, monitoring } = cluster;
  await settle(endpoint).catch((error: unknown) => {
    // The engine prints the message that is thrown here, and the SDK the same error's `stack`, which would repeat it.
    if (pulumi.RunError.isInstance(error)) error.stack = `the cluster ${name} was refused`;
    throw error;
  });
  return {
    urn: cluster.urn,
    state: { endpoint, kubeconfig, nodes, etcdEndpoints, health, inventory, monitoring },
  };
}
