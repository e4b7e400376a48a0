import { nodes } from "../support/cluster/nodes";
import { killDuringUp } from "../support/faults/interruption";
import { smallDisk } from "../support/faults/smallDisk";
import { refusedUp } from "../support/messages/refusal";
import { failureOf } from "../support/messages/stepFailure";
import { createSnapshot, restoring, runBackup, snapshotOn } from "../support/restore/backup";
import {
  deploy,
  expectAvailable,
  forgetWritten,
  write,
  written,
} from "../support/restore/workload";
import { stackedCluster } from "../support/suite/stackedCluster";
import { suite } from "../support/suite/suites";

const stacked = suite("stacked");
const { healthy } = stackedCluster(stacked);

/** The control plane that is restored first. */
const host = "cp1";
const data = "/var/lib/etcd";
const state = "/var/lib/kubeadm-ha";
const damaged = "20260101T000000Z-cp1-r1.db";
const disk = smallDisk(stacked, host);
let snapshot: string;
let before: unknown;

/** The ids of the Nodes and of a Deployment's pods. */
async function identities(): Promise<unknown> {
  const pods = await stacked.kubectl(
    "get pods -l app=running -o jsonpath='{.items[*].metadata.uid}'",
  );
  return [pods, ...[...(await nodes(stacked)).values()].map(({ uid }) => uid)];
}

/** Declares a restore. Its reason is the same for both snapshots, as when a user only changes `from`. */
function restoreFrom(from: string): void {
  const reason = `back to ${snapshot}`;
  stacked.writeStackFile(restoring({ from, reason, evenIfHealthy: true }));
}

/**
 * Stops etcd on the host while something changes below it. The API server, too: a kubelet that starts waits for minutes for one that has
 * lost its etcd, before it starts etcd. It is killed: it may take minutes to end by itself.
 */
async function withoutEtcd(change: () => Promise<void>): Promise<void> {
  await stacked.outputOf(
    host,
    "systemctl stop kubelet; pkill -KILL -x kube-apiserver; pkill -x etcd; while pgrep -x 'etcd|kube-apiserver'; do sleep 0.2; done",
  );
  await change();
  await stacked.outputOf(host, "systemctl start kubelet");
}

beforeAll(async () => {
  await stacked.ensureCluster();
  await healthy();
  // Another scenario may have left data there.
  await stacked.outputOf(host, `rm -rf ${state}/replaced-etcd-data`);
  await forgetWritten(stacked);
  await deploy(stacked, "running");
  before = await identities();
  await write(stacked, "before");
  snapshot = await createSnapshot(stacked);
  await write(stacked, "after");
  await withoutEtcd(() => disk.attach([data]));
  await healthy();
});

afterAll(async () => {
  await withoutEtcd(() => disk.detach([data]));
  await healthy();
});

describe("a restore", () => {
  it("is refused while etcd works", async () => {
    stacked.writeStackFile(restoring({ reason: "refused" }));
    expect(await stacked.failingUp()).toContain("etcd works: it has quorum");
  });

  it("from a damaged snapshot is refused: the cluster works, and has all its data", async () => {
    const overwrite = `dd of=${damaged} bs=1 seek=$(($(stat -c %s ${damaged}) / 2)) conv=notrunc`;
    await stacked.outputOf(
      host,
      `cd ${state}/snapshots && cp ${snapshot} ${damaged} && printf damaged | ${overwrite}`,
    );
    restoreFrom(damaged);
    const output = await refusedUp(stacked, "a damaged snapshot");
    const { step, what, fix } = failureOf(output, host);
    expect([step, what]).toEqual([
      "fetch-snapshot",
      `the snapshot ${damaged} is damaged; nothing was changed`,
    ]);
    expect(fix).toMatch(/^choose another one for restore\.from/);
    expect(await written(stacked)).toEqual(["after", "before"]);
    await healthy();
  });

  it("is interrupted by kill -9 while it stops etcd", async () => {
    restoreFrom(snapshot);
    await killDuringUp(stacked, {
      on: "cp2",
      line: "stop-etcd: stopping etcd",
      resource: "cp2-stop-etcd",
    });
  });

  it("fails if the disk becomes full: the message names the host and the disk", async () => {
    // Without these links, moving etcd's old data away would free enough space.
    await stacked.outputOf(host, `cp -al ${data}/member ${data}/others`);
    await disk.fillWhen("restore-control-plane: restoring etcd");
    restoreFrom(snapshot);
    const output = await refusedUp(stacked, "a disk that becomes full during a restore");
    const { step, what, fix } = failureOf(output, host);
    expect([step, what]).toEqual(["restore-control-plane", "the snapshot cannot be restored:"]);
    expect(output).toMatch(/no space left on device: .*\/var\/lib\/etcd \(\d+ KiB free\)/);
    expect(fix).toMatch(/^make room there, then try again/);
  });

  it("is completed by the next run when the disk has space again; the old data are kept", async () => {
    await stacked.outputOf(host, `rm -r ${data}/others`);
    await disk.makeRoom();
    const { seconds } = await stacked.pulumiUp();
    console.log(`restored after the disk was full: ${seconds.toFixed(1)} s`);
    expect(await written(stacked)).toEqual(["before"]);
    expect(await stacked.stackOutput("health")).toMatchObject({ nodes: 4, etcdMembers: 3 });
    await healthy();
    expect(await stacked.outputOf(host, `ls ${data}`)).toBe("member");
    const kept = await stacked.outputOf(host, `ls ${state}/replaced-etcd-data/*/snap/db`);
    expect(kept.split("\n")).toHaveLength(1);
  });

  it("has kept the Nodes and the running pods, and new pods start", async () => {
    await expectAvailable(stacked, "running");
    expect(await identities()).toEqual(before);
    await deploy(stacked, "started");
  });

  it("from `latest` has the last write before the newest snapshot, which only the last member has", async () => {
    await write(stacked, "last");
    const revision = /-r(\d+)\.db$/.exec(await snapshotOn(stacked, "cp3"))?.[1];
    await write(stacked, "lost");
    expect(await runBackup(stacked, "rehearse")).toContain(`(tried on cp3, revision ${revision})`);
    stacked.writeStackFile(restoring({ reason: `latest is ${revision}`, evenIfHealthy: true }));
    await stacked.pulumiUp();
    expect(await written(stacked)).toEqual(["before", "last"]);
  });
});
