import { journal } from "../support/cluster/journal";
import { nodes } from "../support/cluster/nodes";
import { etcdctlInPod, stackedMembers } from "../support/cluster/stackedEtcd";
import { refusedUp } from "../support/messages/refusal";
import { rebooted } from "../support/faults/reboots";
import { smallDisk } from "../support/faults/smallDisk";
import { eventually } from "../support/eventually";
import { controlPlanes, stackedCluster } from "../support/suite/stackedCluster";
import type { Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";
import { failureOf } from "../support/messages/stepFailure";

const faults = suite("faults");
const { etcdLeader, healthy } = stackedCluster(faults);

/** A worker that joins the cluster. */
const host = "w3";
const withThirdWorker: Edit = (stack) => {
  stack.config["kubeadm-ha:workers"].push(faults.hostEntry(host, 23));
};

/** The folders below /var that a join writes to, except the container runtime's, which is a separate volume on the lab's hosts. */
const kubelet = "/var/lib/kubelet";
const ours = ["/var/lib/kubeadm-ha", "/var/log/kubeadm-ha"];
const disk = smallDisk(faults, host);

beforeAll(async () => {
  await faults.ensureCluster();
  await healthy();
  faults.writeStackFile(withThirdWorker);
  await faults.addHosts();
  await disk.attach([kubelet, ...ours]);
});

afterAll(async () => {
  // A teardown cannot remove folders that are mount points.
  await disk.detach(ours);
  await faults.ensureCluster();
  await healthy();
});

/** Expects a message that names the full file system and asks to make room, whatever kubeadm reports. */
function expectFullDiskReported(output: string): void {
  const { step, fix } = failureOf(output, host);
  expect(step).toBe("join");
  expect(output).toMatch(/no space left on device: .*\/var\/lib\/kubelet \(\d+ KiB free\)/);
  expect(fix).toMatch(/^make room there, then try again/);
}

describe("the disk of a host that joins", () => {
  it("becomes full during kubeadm join: the run fails with a message that names the host", async () => {
    const before = [...(await nodes(faults)).keys()];
    const begin = Date.now();
    await disk.fillWhenKubeletStarts();
    // The worst moment: kubeadm has written its files, and waits four minutes for the kubelet.
    const output = await refusedUp(faults, "a full disk during a join", 180 + 240);
    // The disk became full during the join: all earlier steps were complete.
    expect(await disk.free()).toBeLessThan(1024);
    const lines = (await journal(faults, host, begin)).map(([, text]) => text);
    expect(lines).toEqual(
      expect.arrayContaining([
        "prepare-node: end",
        "certificates-worker: end",
        "join: kubeadm join",
      ]),
    );
    expect(lines).not.toContain("join: kubeadm join has ended");
    expectFullDiskReported(output);
    expect([...(await nodes(faults)).keys()]).toEqual(before);
  });

  it("is still full: the next run reports the same", async () => {
    expectFullDiskReported(await refusedUp(faults, "a disk that is still full"));
  });

  it("has space again: the next run completes the join without manual work", async () => {
    await disk.makeRoom();
    const run = await faults.pulumiUp();
    console.log(`up with space on the disk: ${run.seconds.toFixed(1)} s`);
    await healthy();
    expect((await nodes(faults)).get(host)).toMatchObject({ ready: true });
    expect((await faults.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
  });
});

// The manifest of the first control plane lists only its own etcd member, and that of the last one lists all.
describe.each([controlPlanes[0], controlPlanes[2]])(
  "the disk with the etcd data of %s is replaced by an empty one",
  (replaced) => {
    const other = controlPlanes[1];
    let before: readonly string[];

    // The leader must stay: a new one does not know what the member had, and may send it all data.
    beforeAll(async () => {
      const member = (await stackedMembers(faults, other)).find(({ name }) => name === other);
      await faults.kubectl(etcdctlInPod(await etcdLeader(), `move-leader ${member?.id}`));
    });

    it("does not start a second cluster there, which the load balancer would use", async () => {
      before = [...(await nodes(faults)).keys()];
      await faults.outputOf(replaced, "find /var/lib/etcd -mindepth 1 -delete");
      // The kubelet numbers the logs of a container's starts.
      const logs = `cd /var/log/pods/kube-system_etcd-${replaced}_*/etcd && ls | sort -n | tail -n 1`;
      const lastStart = async (): Promise<number> =>
        Number.parseInt(await faults.outputOf(replaced, logs), 10);
      const old = await lastStart();
      await rebooted(faults, [replaced]);
      await eventually(300, async () => {
        if ((await lastStart()) < old + 2)
          throw new Error(`the first start of etcd on ${replaced} has not failed`);
      });
      const ready = "curl -sSkfm 5 https://127.0.0.1:6443/readyz";
      expect((await faults.onHost(replaced, ready)).code).not.toBe(0);
      expect([...(await nodes(faults, other)).keys()]).toEqual(before);
    });

    it("joins etcd again when its steps run again", async () => {
      await faults.pulumiUp(["--replace", `**Command::*-${replaced}-*`]);
      await healthy();
      expect([...(await nodes(faults)).keys()]).toEqual(before);
      expect((await faults.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
    });
  },
);
