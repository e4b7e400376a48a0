import * as pulumi from "@pulumi/pulumi";

/** The value of a Pulumi Output, once Pulumi has resolved it. */
export interface Settled<T> {
  /** The value in a box, because the value itself may be `undefined`. There is no box if the value is unknown, as in a preview. */
  readonly known: { readonly value: T } | undefined;
  readonly isSecret: boolean;
}

/** Lets async code await a Pulumi Output. Unlike `apply`, which is skipped for an unknown value, the promise also resolves then. */
export async function settle<T>(output: pulumi.Output<T>): Promise<Settled<T>> {
  let known: Settled<T>["known"];
  // `isSecret` serves as the wait: it resolves once the function of `apply` has run, or is certain not to run.
  const isSecret = await pulumi.isSecret(output.apply((value) => void (known = { value })));
  return { known, isSecret };
}

/** Awaits an Output. The result is `undefined` without an Output, or if its value is unknown, as in a preview. */
export async function valueIfKnown<T>(output?: pulumi.Output<T>): Promise<T | undefined> {
  return output && (await settle(output)).known?.value;
}
