import { clusterIds, members } from "../support/cluster/etcd";
import { expectQuietAfterRestart } from "../support/hosts/quiet";
import { forgetWritten, write, written } from "../support/restore/workload";
import { allHosts, etcdHosts, external, healthy } from "../support/suite/external";

beforeAll(async () => {
  await external.ensureCluster();
  await healthy();
});

it("after a restart of every host etcd is the same cluster, with its data and as idle as before, and no log repeats messages", async () => {
  const identity = (): Promise<unknown> =>
    Promise.all([members(external, "etcd1"), clusterIds(external, "etcd1"), written(external)]);
  await write(external, "before-the-restart");
  const before = await identity();
  await expectQuietAfterRestart(external, { hosts: allHosts, etcdHosts, healthy });
  expect(await identity()).toEqual(before);
  await forgetWritten(external);
});
