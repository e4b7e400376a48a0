import { createSnapshot, restoring } from "../support/restore/backup";
import { deploy, write, written } from "../support/restore/workload";
import { suite } from "../support/suite/suites";

const stacked = suite("stacked");
const snapshots = { older: "", newer: "" };
const marker = "between-snapshots";

/** etcd's revision, which is the resourceVersion of a list. */
async function revision(): Promise<bigint> {
  const list = await stacked.kubectl("get --raw '/api/v1/namespaces?limit=1'");
  const { metadata } = JSON.parse(list) as { metadata: { resourceVersion: string } };
  return BigInt(metadata.resourceVersion);
}

beforeAll(async () => {
  await stacked.ensureCluster();
  snapshots.older = await createSnapshot(stacked);
  await write(stacked, marker);
  snapshots.newer = await createSnapshot(stacked);
});

it.each([
  ["a restore", "newer", "first"],
  ["a restore of an older snapshot", "older", "second"],
  ["a restore of the same snapshot again", "older", "third"],
] as const)("after %s the revision is higher, and a Deployment rolls out", async (_, age, turn) => {
  const before = await revision();
  const from = snapshots[age];
  stacked.writeStackFile(restoring({ from, reason: `${turn} of ${from}`, evenIfHealthy: true }));
  await stacked.pulumiUp();

  expect(await revision()).toBeGreaterThan(before);
  expect((await written(stacked)).includes(marker)).toBe(age === "newer");
  // The name is only free if this restore has undone the Deployment of the last one.
  await deploy(stacked, "after-restore");
  if (turn === "third") await stacked.kubectl("delete deployment after-restore --wait=false");
});
