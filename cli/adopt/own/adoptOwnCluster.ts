import { Failure } from "../../failure";
import type { StackOptions } from "../../stack";

/** The stack whose state is lost. */
export type OwnClusterOptions = Pick<StackOptions, "stack" | "configFile">;

/**
 * Lets a stack without resources manage the cluster that its stack file describes again. It changes nothing on the hosts.
 *
 * @throws Failure
 */
export function adoptOwnCluster({ stack = "" }: OwnClusterOptions): Promise<void> {
  return Promise.reject(new Failure(`the state of the stack ${stack} cannot be rebuilt yet`));
}
