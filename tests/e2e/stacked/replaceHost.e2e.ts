import { nodes } from "../support/cluster/nodes";
import { wipe } from "../support/faults/machines";
import { expectAdvice, recover } from "../support/faults/recovery";
import { suite } from "../support/suite/suites";

const stacked = suite("stacked");

beforeAll(() => stacked.ensureCluster());
afterAll(() => stacked.removeHosts());

it("a worker and the first control plane that were reinstalled under their old names join again; the others do not change", async () => {
  const wiped = ["cp1", "w1"];
  const before = await nodes(stacked, "cp2");
  const list = "pgrep -x 'etcd|kube-apiserver|kubelet'";
  const processes = () => Promise.all(["cp2", "cp3"].map((name) => stacked.outputOf(name, list)));
  const running = await processes();
  await Promise.all(wiped.map((name) => wipe(stacked, name)));
  await expectAdvice(stacked, "replace cp1");
  expect(await recover(stacked, ["replace", "cp1", "--yes"])).toContain("kubeadm-ha replace w1");
  await recover(stacked, ["replace", "w1", "--yes"]);
  expect(await stacked.stackOutput("health")).toMatchObject({ nodes: 4, etcdMembers: 3 });
  for (const { name, ready, uid } of (await nodes(stacked, "cp2")).values()) {
    expect([name, ready, uid !== before.get(name)?.uid]).toEqual([
      name,
      true,
      wiped.includes(name),
    ]);
  }
  expect(await processes()).toEqual(running);
});
