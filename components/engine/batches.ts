import * as pulumi from "@pulumi/pulumi";

/** Fifty items keep Pulumi's engine busy, and need little memory compared with a thousand. */
const batchSize = 50;

/**
 * Calls `create` for each item, like `items.map(create)`, but saves memory in the preview of a large cluster.
 *
 * A resource that Pulumi's engine has not registered yet takes about 150 KB in Pulumi's SDK, which limits the number of hosts
 * (lab/bench/README.md). So in a preview, each batch waits until the previous batch is registered. A real run does not wait,
 * because there a resource only counts as registered when its work on the host has ended.
 *
 * @param lastOf picks the resource that is registered last, from what `create` has returned.
 */
export async function inBatches<T, R>(
  items: readonly T[],
  create: (item: T) => R,
  lastOf: (created: R) => pulumi.Resource,
): Promise<R[]> {
  const results: R[] = [];
  for (let begin = 0; begin < items.length; begin += batchSize) {
    for (const item of items.slice(begin, begin + batchSize)) results.push(create(item));
    if (pulumi.runtime.isDryRun()) await untilRegistered(results.slice(begin).map(lastOf));
  }
  return results;
}

async function untilRegistered(resources: readonly pulumi.Resource[]): Promise<void> {
  await new Promise<void>((resolve) => {
    pulumi.all(resources.map(({ urn }) => urn)).apply(() => {
      resolve();
    });
  });
}
