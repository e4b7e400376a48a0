import * as pulumi from "@pulumi/pulumi";

import { settle } from "../../components/engine/settle";
import { clusterType } from "../../components/state/urns";
import type { HighlyAvailableClusterArgs } from "../args";
import { HighlyAvailableCluster } from "../cluster";
import schema from "./schema.json";

/**
 * The plugin's version stays the same when the package's version changes. Pulumi YAML refuses a schema whose version differs from a
 * program's option `version`. And a generated SDK has the version in the name of its default provider, which a new version would replace
 * in the state.
 */
const version = "0.1.0";

/** Returns the Pulumi provider through which programs in other languages create a `HighlyAvailableCluster`. main.ts serves it. */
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
  // The cast is safe, because the component validates its arguments.
  const cluster = new HighlyAvailableCluster(name, inputs as HighlyAvailableClusterArgs, options);
  const { endpoint, kubeconfig, nodes, etcdEndpoints, health, inventory, monitoring } = cluster;
  // The component works in the background. If it refuses the settings, its outputs fail, so awaiting one of them makes this call fail too.
  await settle(endpoint).catch((error: unknown) => {
    // The engine prints the error's message, and the SDK prints its `stack`, which would repeat the message.
    if (pulumi.RunError.isInstance(error)) error.stack = `the cluster ${name} was refused`;
    throw error;
  });
  return {
    urn: cluster.urn,
    state: { endpoint, kubeconfig, nodes, etcdEndpoints, health, inventory, monitoring },
  };
}
