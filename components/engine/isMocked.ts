import * as pulumi from "@pulumi/pulumi";

/** Whether the program runs on mocks. They have no state, and cannot register hooks. */
export function isMocked(): boolean {
  // `hasEngine` is also false for an inline program of the Automation API.
  return pulumi.runtime.getEngine() === undefined;
}
