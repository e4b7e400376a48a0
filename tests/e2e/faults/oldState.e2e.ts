import path from "node:path";

import { dropState } from "../../../lab/state";
import { nodes } from "../support/cluster/nodes";
import { small, smallNodes } from "../support/suite/smallCluster";
import { stackedCluster } from "../support/suite/stackedCluster";
import { exportState, importState } from "../support/suite/stateCopy";

const copy = path.join(small.lab.directory, "old-state.json");

beforeAll(() => small.ensureCluster(({ config }) => void config["kubeadm-ha:workers"].pop()));

it("an old copy of Pulumi's state is enough: no node is removed, and none joins again", async () => {
  await exportState(small, copy);
  // w2 joins.
  small.writeStackFile();
  await small.addHosts();
  await small.pulumiUp();
  const before = await nodes(small);
  expect([...before.keys()].sort()).toEqual(smallNodes);

  dropState(small.lab);
  await importState(small, copy);
  // The stack file that was saved with the copy lacks w2 too. A new label makes the step run that removes nodes.
  small.writeStackFile(({ config }) => {
    config["kubeadm-ha:workers"].pop();
    config["kubeadm-ha:workers"][0].labels = { copy: "old" };
  });
  const refused = await small.failingUp();
  expect(refused).toMatch(/so the state is an old copy: w2 \([\d.]+\); nothing was changed/);
  expect([...(await nodes(small)).keys()].sort()).toEqual(smallNodes);

  small.writeStackFile();
  await small.pulumiUp();
  const after = await nodes(small);
  for (const { name, uid } of before.values()) {
    expect([name, after.get(name)?.uid]).toEqual([name, uid]);
  }
  expect(after.size).toBe(before.size);
  expect((await small.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
  await stackedCluster(small).healthy();
});
