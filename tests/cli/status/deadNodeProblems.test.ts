import { ObservedCluster } from "../../support/observedCluster";
import { stackFile } from "../../support/stackFile";

let cluster: ObservedCluster;
beforeEach(() => (cluster = new ObservedCluster(stackFile())));

const stuckPods = ["shop/db-0", "shop/files-x"].map((name) => ({ name, node: "w1" }));
const kill = (): ObservedCluster =>
  cluster.silence("w1").changeNode("w1", { ready: false, silent: true });
const problems = (): string[] =>
  cluster.problems().filter((text) => /^(PodsStuck|NodeOutOfService)/.test(text));

it("names the pods that wait for a dead node, if there are any", () => {
  kill().read(() => ({ stuckPods: [] }));
  expect(problems()).toEqual([]);
  cluster.read(() => ({ stuckPods }));
  expect(problems()).toEqual([
    `PodsStuck: these pods or their volumes stay on w1, which may still run them: shop/db-0, shop/files-x
  fix: start the machine; or make sure that it is off, and run \`kubeadm-ha out-of-service w1\``,
  ]);
});

it("names the claims whose data only a dead node has", () => {
  const localClaims = Object.entries({ a: "w1", b: "w2", c: "w1" }).map(([name, node]) => ({
    name: `shop/${name}`,
    node,
  }));
  expect(cluster.read(() => ({ localClaims })).problems()).toEqual([]);
  expect(
    kill()
      .problems()
      .filter((text) => text.startsWith("Volume")),
  ).toEqual([
    `VolumesUnavailable: only w1 has the data of these claims: shop/a, shop/c
  fix: start the machine; or follow kubeadm-ha/docs/operate/volume-backups.md#after-the-death-of-a-node before you delete a claim`,
  ]);
});

it("no longer asks for the declaration when it has been made", () => {
  kill()
    .changeNode("w1", { outOfService: true })
    .read(() => ({ stuckPods }));
  expect(problems()).toEqual([
    `NodeOutOfService: w1 is declared to be off
  fix: when the machine runs again, run \`kubeadm-ha out-of-service --end w1\``,
  ]);
});

it("says what to do when the machine has returned", () => {
  expect(cluster.changeNode("w1", { outOfService: true }).problems()).toEqual([
    `NodeOutOfService: w1 is back, but takes no pods, because it was declared to be off
  fix: run \`kubeadm-ha out-of-service --end w1\``,
  ]);
});

it("says nothing of a node in maintenance", () => {
  const file = stackFile();
  const workers = file.workers?.map((one) => ({ ...one, maintenance: one.name === "w1" }));
  cluster = new ObservedCluster({ ...file, workers });
  cluster.changeNode("w1", { ready: false, silent: true }).read(() => ({ stuckPods }));
  expect(problems()).toEqual([]);
});
