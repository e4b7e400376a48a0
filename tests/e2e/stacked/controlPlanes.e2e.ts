import { stepTimes } from "../support/cluster/journal";
import { nodes } from "../support/cluster/nodes";
import type { Edit } from "../support/suite/stackFile";
import { stackedCluster } from "../support/suite/stackedCluster";
import { suite } from "../support/suite/suites";
import { upWhileWriting } from "../support/writes/upWhileWriting";

const stacked = suite("stacked");
const { healthy } = stackedCluster(stacked);

const others = ["cp1", "cp2", "cp3", "w1"];
const added = ["cp4", "cp5"];

const withFive: Edit = (stack) => {
  const entries = added.map((name, i) => stacked.hostEntry(name, 14 + i));
  stack.config["kubeadm-ha:controlPlanes"].push(...entries);
};

beforeAll(async () => {
  await stacked.ensureCluster();
  await healthy();
});

describe("control planes with stacked etcd, added and removed while a client writes", () => {
  it("three become five: the new ones join one after the other, and the others do not change", async () => {
    const before = await nodes(stacked);
    stacked.writeStackFile(withFive);
    await stacked.addHosts();
    const since = Date.now();
    const run = await upWhileWriting(stacked, "3 to 5 stacked control planes");
    expect(run.changed).toEqual(
      expect.arrayContaining(added.flatMap((name) => [`created ${name}-join`])),
    );
    const ofOthers = / (cp[123]|w\d)-(join|prepare|certificates)$/;
    expect(run.changed.filter((line) => ofOthers.test(line))).toEqual([]);
    const [fourth, fifth] = await Promise.all(
      added.map((name) => stepTimes(stacked, name, "join", since)),
    );
    // etcd accepts one new member at a time (docs/develop/design.md#one-learner-at-a-time).
    expect(fourth?.end).toBeLessThanOrEqual(fifth?.begin ?? 0);
    expect(await stacked.stackOutput("health")).toMatchObject({ nodes: 6, etcdMembers: 5 });
    await healthy();
    const after = await nodes(stacked);
    expect([...after.keys()].sort()).toEqual([...others, ...added].sort());
    for (const [name, { uid }] of before) expect(after.get(name)?.uid).toBe(uid);
  });

  it("five become three again", async () => {
    stacked.writeStackFile();
    const run = await upWhileWriting(stacked, "5 to 3 stacked control planes");
    expect(run.changed).toEqual(
      expect.arrayContaining(added.map((name) => `deleted ${name}-teardown`)),
    );
    expect(await stacked.stackOutput("health")).toMatchObject({ nodes: 4, etcdMembers: 3 });
    expect([...(await nodes(stacked)).keys()].sort()).toEqual(others);
    await stacked.removeSurplus();
    await healthy();
  });
});
