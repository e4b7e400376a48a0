import { clusterIds, members } from "../support/cluster/etcd";
import { wipe } from "../support/faults/machines";
import { etcdHosts, external, healthy } from "../support/suite/external";
import { upWhileWriting } from "../support/writes/upWhileWriting";

beforeAll(async () => {
  await external.ensureCluster();
  await healthy();
});

describe("an etcd host that was reinstalled under its old name", () => {
  it("joins again, and the others do not change", async () => {
    // The first host runs the steps for the whole etcd cluster.
    const [name, other] = ["etcd1", "etcd3"];
    const before = await members(external, other);
    const [cluster] = await clusterIds(external, other);
    await wipe(external, name);
    const run = await upWhileWriting(external, `${name} reinstalled`);
    const after = await members(external, other);
    expect(after.map((member) => member.name)).toEqual(etcdHosts);
    for (const member of after) {
      expect(member).toMatchObject({ started: true, learner: false });
      const same = before.find(({ id }) => id === member.id) !== undefined;
      expect(same).toBe(member.name !== name);
    }
    expect(await clusterIds(external, other)).toEqual([cluster]);
    expect(
      run.changed.filter((line) => / (w1|cp1|cp2)-(join|prepare|certificates)$/.test(line)),
    ).toEqual([]);
    await healthy();
  });
});
