import * as pulumi from "@pulumi/pulumi";

/** Keeps the engine busy, and is small compared with a thousand. */
const batchSize = 50;

/**
 * Creates one thing after the other. In a preview each batch waits until the engine has registered the one before: a resource that
 * is not registered yet takes about 150 KB of memory in Pulumi's SDK, which limits the number of hosts (docs/reference/performance.md). An
 * update does not wait, because there a resource is only registered when its work on the host has ended.
 *
 * @param lastOf the resource of each thing that is registered last.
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
