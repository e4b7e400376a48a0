import { recover } from "../support/faults/recovery";
import { createSnapshot, restoring, runBackup } from "../support/restore/backup";
import { deploy, forgetWritten, write, written } from "../support/restore/workload";
import { suite } from "../support/suite/suites";

const pair = suite("pair");
const snapshots = { older: "", newer: "" };

/** etcd's revision, which is the resourceVersion of a list. */
async function revision(): Promise<bigint> {
  const list = await pair.kubectl("get --raw '/api/v1/namespaces?limit=1'");
  const { metadata } = JSON.parse(list) as { metadata: { resourceVersion: string } };
  return BigInt(metadata.resourceVersion);
}

beforeAll(async () => {
  await pair.ensureCluster();
  await forgetWritten(pair);
  snapshots.older = await createSnapshot(pair);
  await write(pair, "between");
  snapshots.newer = await createSnapshot(pair);
  await write(pair, "after");
});

afterAll(() => pair.removeHosts());

it("backups are scheduled, and a restore can be rehearsed beside the running etcd", async () => {
  expect(await pair.outputOf("cp1", "systemctl is-enabled kubeadm-ha-backup.timer")).toBe(
    "enabled",
  );
  expect(await runBackup(pair, "rehearse")).toMatch(/^ +\d+ configmaps$/m);
  expect(await pair.outputOf("cp1", "pgrep -fc '[n]ame rehearsal' || true")).toBe("0");
});

/** Restores a snapshot in some way. */
async function expectRestored(kept: readonly string[], restore: () => Promise<unknown>) {
  const before = await revision();
  await restore();
  expect(await revision()).toBeGreaterThan(before);
  expect(await written(pair)).toEqual(kept);
  // The name is only free if this restore has undone the Deployment of the last one.
  await deploy(pair, "after-restore");
}

it("after `restore` the revision is higher, and a Deployment rolls out", () =>
  expectRestored(["between"], () => recover(pair, ["restore", snapshots.newer, "--yes"])));

it("the same holds after a second restore, of an older snapshot, by the stack file", () => {
  pair.writeStackFile(restoring({ from: snapshots.older, reason: "older", evenIfHealthy: true }));
  return expectRestored([], () => pair.pulumiUp());
});

it("a restore happens once, even if its steps run again", async () => {
  await write(pair, "later");
  await pair.pulumiUp(["--replace", "**Command::cluster-*restore*"]);
  expect(await written(pair)).toEqual(["later"]);
});
