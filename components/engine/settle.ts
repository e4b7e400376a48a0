import * as pulumi from "@pulumi/pulumi";

/** What has become of an Output. */
export interface Settled<T> {
  /** `undefined` if it is unknown, as in a preview. */
  readonly known: { readonly value: T } | undefined;
  readonly isSecret: boolean;
}

/** Waits for an Output. Unlike `apply`, this also goes on if the value is unknown. */
export async function settle<T>(output: pulumi.Output<T>): Promise<Settled<T>> {
  let known: Settled<T>["known"];
  // Pulumi knows whether the result is secret once the function has run, or is certain not to run.
  const isSecret = await pulumi.isSecret(output.apply((value) => void (known = { value })));
  return { known, isSecret };
}
