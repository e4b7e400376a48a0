import { nodes } from "../support/cluster/nodes";
import { etcdctlInPod, stackedMembers } from "../support/cluster/stackedEtcd";
import { eventually } from "../support/eventually";
import { rebooted } from "../support/faults/reboots";
import { controlPlanes, stackedCluster } from "../support/suite/stackedCluster";
import { suite } from "../support/suite/suites";

const stacked = suite("stacked");
const { etcdLeader, healthy } = stackedCluster(stacked);

beforeAll(async () => {
  await stacked.ensureCluster();
  await healthy();
});

// The manifest of the first control plane lists only its own etcd member, so it could start a cluster alone.
describe("the disk with the etcd data of the first control plane is replaced by an empty one", () => {
  const [replaced, other] = controlPlanes;
  let before: readonly string[];

  // The leader must stay: a new one does not know what the member had, and may send it all data.
  beforeAll(async () => {
    const member = (await stackedMembers(stacked, other)).find(({ name }) => name === other);
    await stacked.kubectl(etcdctlInPod(await etcdLeader(), `move-leader ${member?.id}`));
  });

  it("does not start a second cluster there, which the load balancer would use", async () => {
    before = [...(await nodes(stacked)).keys()];
    await stacked.outputOf(replaced, "find /var/lib/etcd -mindepth 1 -delete");
    // The kubelet numbers the logs of a container's starts.
    const logs = `cd /var/log/pods/kube-system_etcd-${replaced}_*/etcd && ls | sort -n | tail -n 1`;
    const lastStart = async (): Promise<number> =>
      Number.parseInt(await stacked.outputOf(replaced, logs), 10);
    const old = await lastStart();
    await rebooted(stacked, [replaced]);
    await eventually(300, async () => {
      if ((await lastStart()) < old + 2)
        throw new Error(`the first start of etcd on ${replaced} has not failed`);
    });
    const ready = "curl -sSkfm 5 https://127.0.0.1:6443/readyz";
    expect((await stacked.onHost(replaced, ready)).code).not.toBe(0);
    expect([...(await nodes(stacked, other)).keys()]).toEqual(before);
  });

  it("joins etcd again when its steps run again", async () => {
    await stacked.pulumiUp(["--replace", `**Command::*-${replaced}-*`]);
    await healthy();
    expect([...(await nodes(stacked)).keys()]).toEqual(before);
    expect((await stacked.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
  });
});
