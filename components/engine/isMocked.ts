import * as pulumi from "@pulumi/pulumi";

/** Whether the program runs in a test with `pulumi.runtime.setMocks`. Mocks have no state, and cannot register hooks. */
export function isMocked(): boolean {
  // `hasEngine()` would not do, because it is also false for an inline program of the Automation API.
  return pulumi.runtime.getEngine() === undefined;
}
