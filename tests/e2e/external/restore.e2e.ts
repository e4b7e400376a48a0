import { nodes } from "../support/cluster/nodes";
import { wipe } from "../support/faults/machines";
import { expectAdvice, recover } from "../support/faults/recovery";
import { createSnapshot } from "../support/restore/backup";
import { objectStore, type ObjectStore } from "../support/restore/objectStore";
import {
  deploy,
  expectAvailable,
  forgetWritten,
  write,
  written,
} from "../support/restore/workload";
import {
  controlPlanes,
  etcdHosts,
  external,
  healthy,
  monitored,
  nodeNames,
} from "../support/suite/external";

let store: ObjectStore;

// With monitoring, like the scenario before it: switching that off would restart every component.
beforeAll(async () => {
  await external.ensureCluster(monitored);
  await forgetWritten(external);
  await deploy(external, "old");
  await write(external, "kept");
  store = await objectStore(external, "w1");
  await store.writeStackFile(monitored);
  await external.pulumiUp();
  await healthy();
});

afterAll(() => external.removeHosts());

describe("an external etcd", () => {
  it("is restored with its control planes on new machines, from the repository", async () => {
    await createSnapshot(external);
    await write(external, "lost");
    await Promise.all([...etcdHosts, ...controlPlanes].map((name) => wipe(external, name)));
    await expectAdvice(external, "restore");
    await recover(external, ["restore", "latest", "--yes"]);
    expect(await written(external)).toEqual(["kept"]);
    expect([...(await nodes(external)).keys()].sort()).toEqual([...nodeNames].sort());
    await expectAvailable(external, "old");
    await deploy(external, "newest");
    await healthy();
  });
});
