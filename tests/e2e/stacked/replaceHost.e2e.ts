import { nodes } from "../support/cluster/nodes";
import { wipe } from "../support/faults/machines";
import { suite } from "../support/suite/suites";

const stacked = suite("stacked");

beforeAll(() => stacked.ensureCluster());

it("a worker and the first control plane that were reinstalled under their old names join again; the others do not change", async () => {
  const wiped = ["cp1", "w1"];
  const before = await nodes(stacked, "cp2");
  await Promise.all(wiped.map((name) => wipe(stacked, name)));
  const run = await stacked.pulumiUp();
  console.log(`cp1 and w1 reinstalled: ${run.seconds.toFixed(1)} s`);
  expect(await stacked.stackOutput("health")).toMatchObject({ nodes: 4, etcdMembers: 3 });
  for (const { name, ready, uid } of (await nodes(stacked, "cp2")).values()) {
    expect([name, ready, uid !== before.get(name)?.uid]).toEqual([
      name,
      true,
      wiped.includes(name),
    ]);
  }
  expect(run.changed.filter((line) => /\b(cp2|cp3)-/.test(line))).toEqual([]);
});
