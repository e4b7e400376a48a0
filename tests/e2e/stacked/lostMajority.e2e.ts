import { damageDatabase, proposedRestore } from "../../support/restoreSource";
import { nodes } from "../support/cluster/nodes";
import { powerOff } from "../support/faults/machines";
import { expectAdvice, recover, spareMachine } from "../support/faults/recovery";
import { refusedUp } from "../support/messages/refusal";
import { failureOf } from "../support/messages/stepFailure";
import { restoring } from "../support/restore/backup";
import { deploy, write, written } from "../support/restore/workload";
import { controlPlanes, stackedCluster } from "../support/suite/stackedCluster";
import { suite } from "../support/suite/suites";

const stacked = suite("stacked");
const database = "/var/lib/etcd/member/snap/db";

/** What a restore changes on each control plane: the database's file, the static pods, and the data that are put aside. */
function traces(): Promise<string[]> {
  const command = `stat -c %i ${database}; ls /etc/kubernetes/manifests /var/lib/kubeadm-ha/replaced-etcd-data 2>&1 || true`;
  return Promise.all(controlPlanes.map((name) => stacked.outputOf(name, command)));
}

/** The API server ends too, because a kubelet that starts would wait for one that has lost its etcd. */
async function damageMember(name: string): Promise<void> {
  await stacked.outputOf(
    name,
    `set -e; systemctl stop kubelet
    while pkill -KILL -x 'etcd|kube-apiserver'; do sleep 0.2; done
    ${damageDatabase(database)}
    systemctl start kubelet`,
  );
}

beforeAll(async () => {
  await stacked.ensureAnyCluster();
});

// The lost machines still have the data of a majority: started again, they would be a second cluster.
afterAll(() => stacked.removeHosts());

describe("a cluster with two of three etcd members damaged", () => {
  let refusal: string;

  it("refuses a restore from a damaged member, and changes nothing", async () => {
    await write(stacked, "applied");
    await Promise.all(["cp1", "cp2"].map(damageMember));
    const before = await traces();
    stacked.editStackFile(restoring({ reason: "damaged", from: "member", host: "cp1" }));
    refusal = await refusedUp(stacked, "a damaged member");
    expect(failureOf(refusal, "cp1")).toMatchObject({
      step: "fetch-snapshot",
      what: "the data of the etcd member on this host are damaged; nothing was changed",
    });
    expect(refusal).toContain("the member on cp2: damaged");
    expect(await traces()).toEqual(before);
  });

  it("is restored from the intact member, with the last write that it has applied", async () => {
    expect(proposedRestore(refusal)).toMatchObject({ from: "member", host: "cp3" });
    await expectAdvice(stacked, "restore");
    await recover(stacked, ["restore", "member", "--yes"]);
    expect(await written(stacked)).toContain("applied");
    expect(await stacked.stackOutput("health")).toMatchObject({ nodes: 4, etcdMembers: 3 });
    await stackedCluster(stacked).healthy();
  });
});

describe("a cluster that has lost two of three etcd members", () => {
  it("is restored from the data of the last one, which are newer than any snapshot", async () => {
    await write(stacked, "last");
    const words = ["restore", "member", "--yes"];
    for (const [i, name] of ["cp1", "cp2"].entries()) {
      const { login, hostKey } = await spareMachine(stacked, `spare${i}`, 14 + i);
      words.push("--with", `${name}=${login}`, "--host-key", `${name}=${hostKey}`);
    }
    await Promise.all(["cp1", "cp2"].map((name) => powerOff(stacked, name)));
    await recover(stacked, words);
    expect(await written(stacked, "cp3")).toContain("last");
    const found = await nodes(stacked, "cp3");
    expect([...found.keys()].sort()).toEqual([...controlPlanes, "w1"]);
    expect(await stacked.stackOutput("health")).toMatchObject({ nodes: 4, etcdMembers: 3 });
    await deploy(stacked, "newest", "cp3");
  });
});
