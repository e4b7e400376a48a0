import { beginRun, edited, stateAfter, type State } from "../../support/plans";
import { agent, stackFile } from "../../support/stackFile";

const file = stackFile({ controlPlanes: 1 }, { ...agent, mirror: { images: "https://m.example" } });
const nodes = ["cp1", "w1", "w2"];
let state: State;
beforeAll(async () => void (state = await stateAfter(file)));

async function after(edit: (file: any) => unknown, from = state): Promise<unknown> {
  const { downloads } = await beginRun(from, edited(file, edit));
  return downloads && [downloads.prepared.toSorted(), downloads.withNewPods];
}

it("names all hosts before the first run, but only with a mirror", async () => {
  expect(await after(() => undefined, {})).toEqual([["cp1", "lb1", "w1", "w2"], nodes]);
  expect(await after((one) => delete one.mirror, {})).toBeUndefined();
});

it("names no host for a run that downloads nothing", async () => {
  expect(await after(() => undefined)).toBeUndefined();
  expect(await after((one) => (one.workers[0].labels = { a: "b" }))).toBeUndefined();
});

it("names only a new worker", async () => {
  const { workers } = stackFile({ workers: 3 });
  expect(await after((one) => (one.workers = workers))).toEqual([["w3"], ["w3"]]);
});

it("names the nodes for another version, another registry or a new add-on", async () => {
  expect(await after((one) => (one.kubernetes.version = "1.37.3"))).toEqual([
    nodes,
    expect.anything(),
  ]);
  const registries = [{ host: "quay.io", mirrors: ["https://q.example"] }];
  expect(await after((one) => (one.registries = registries))).toEqual([nodes, []]);
  expect(await after((one) => (one.metricsServer = true))).toContainEqual(nodes);
});
