import { clusterIds, members } from "../support/cluster/etcd";
import { readyNodes } from "../support/cluster/nodes";
import { killDuringUp } from "../support/faults/interruption";
import { moments, type Moment } from "../support/faults/moments";
import { etcdHosts, external, healthy, nodeNames } from "../support/suite/external";

const learnerAdded: Moment = {
  when: "etcd2 is a learner",
  on: "etcd2",
  line: "join-etcd: learner added",
  before: "join-etcd: promoted",
  resource: "etcd2-join",
};
const learnerStarted: Moment = {
  when: "etcd3's learner has just started",
  on: "etcd3",
  line: "join-etcd: learner started",
  resource: "etcd3-join",
};
/**
 * Each moment is in a step that cannot have started in the run before: after Pulumi was killed, running steps continue on the
 * hosts, so the lines that they log do not appear again in the next run.
 */
const killed: readonly Moment[] = [
  moments.packages("cp1"),
  {
    when: "etcd is initialized",
    on: "etcd1",
    line: "init-etcd: initializing",
    before: "init-etcd: initialized",
    resource: "etcd-init",
  },
  learnerAdded,
  learnerStarted,
];

describe("kill -9 of Pulumi in several runs, each later in the creation of an external etcd", () => {
  beforeAll(async () => {
    external.writeStackFile();
    await external.freshHosts();
  });

  it.each(killed)("while $when", (moment) => killDuringUp(external, moment));

  it("the next run completes one healthy cluster without manual work", async () => {
    await external.pulumiUp();
    expect(await readyNodes(external)).toEqual(nodeNames);
    expect(await members(external, "etcd1")).toMatchObject(
      etcdHosts.map((name) => ({ name, started: true, learner: false })),
    );
    expect(await clusterIds(external, "etcd1")).toHaveLength(1);
    await healthy();
    expect((await external.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
  });
});
