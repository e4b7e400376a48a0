import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";

import type { Unfinished } from "../../../components/plan/unfinished";
import { beginRun, edited, stateAfter, type State } from "../../support/plans";
import { plan as register } from "../../support/product";
import { agent, stackFile } from "../../support/stackFile";

const server = createServer((socket) => socket.end("SSH-2.0-test\r\n"));
let file: any;
let state: State;

const marks = ({ begun, ended }: Partial<Unfinished["next"]>): State => ({
  ...(begun && { "run-begun": { record: JSON.stringify(begun) } }),
  ...(ended && { "run-ended": { record: JSON.stringify(ended) } }),
});
const succeeded = async (before: State, one: object, preview = true): Promise<State> => ({
  ...before,
  ...marks((await beginRun(before, one, { preview })).next!),
});
const failed = async (before: State, one: object): Promise<State> => ({
  ...before,
  ...marks({ begun: (await beginRun(before, one)).next!.begun }),
});
const repeated = async (before: State, one: object, preview = true): Promise<string[]> =>
  Object.keys((await beginRun(before, one, { preview })).next!.begun.repeats).sort();

const argument = (one: any) => (one.kubernetes.cluster = { scheduler: { extraArgs: { v: "4" } } });
const ofWorker = (one: any) => (one.workers[1].kubelet = { maxPods: 50 });

beforeAll(async () => {
  await once(server.listen(0, "127.0.0.1"), "listening");
  file = stackFile({}, agent);
  const { port } = server.address() as AddressInfo;
  // The only hosts that a run asks here.
  Object.assign(file.controlPlanes[0].ssh, { host: "127.0.0.1", port });
  Object.assign(file.workers[1].ssh, { host: "localhost", port });
  state = await succeeded(await stateAfter(file), file);
});
afterAll(() => void server.close());

it("nothing repeats after a successful run, or when a failed run is tried again", async () => {
  const changed = edited(file, argument);
  expect(await repeated(await succeeded(state, changed), file)).toEqual([]);
  expect(await repeated(await failed(state, changed), changed)).toEqual([]);
});

it("nothing repeats in a cluster of a release that has kept no records", async () => {
  expect(await repeated(await stateAfter(file), edited(file, argument))).toEqual([]);
});

it.each<[string, (one: any) => unknown, string[]]>([
  ["a component's argument", argument, ["cp1", "cp2", "cp3", "the cluster"]],
  ["one worker's kubelet", ofWorker, ["the cluster", "w2"]],
  [
    "a removed worker, whose Node may be deleted",
    (one) => one.workers.pop(),
    ["the cluster", "w2"],
  ],
  ["an add-on", (one) => (one.metricsServer = true), ["the add-ons"]],
  ["a label", (one) => (one.workers[0].labels = { a: "b" }), ["the cluster"]],
])(
  "the former file repeats what a failed run with %s may have changed",
  async (_name, edit, parts) => {
    expect(await repeated(await failed(state, edited(file, edit)), file)).toEqual(parts);
  },
);

it("these steps run again, and the plan says so", async () => {
  const after = await failed(state, edited(file, ofWorker));
  const { plan } = await beginRun(after, file);
  expect(plan.actions.map(({ text }) => text)).toEqual([
    "undo what the last run, which did not finish, may have left on w2 and the cluster; what that run has changed restarts again",
  ]);
  const { commands } = await register(file, { state: after });
  const differing = [...commands].filter(([, { inputs }]) =>
    String(inputs["stdin"]).includes("REPEATED"),
  );
  expect(differing.map(([name]) => name).sort()).toEqual([
    "addons",
    "check-members",
    ...["cp1", "cp2", "cp3", "lb1"].map((name) => `${name}-dismiss-hosts`),
    "publish-roster",
    "w1-dismiss-hosts",
    ...["certificates", "dismiss-hosts", "firewall", "join", "prepare", "update"].map(
      (step) => `w2-${step}`,
    ),
  ]);
});

it("they run once: the next runs give them the same number", async () => {
  const undone = await succeeded(await failed(state, edited(file, ofWorker)), file);
  const { plan, next } = await beginRun(undone, file);
  expect(plan.actions).toEqual([]);
  expect(marks(next!)).toEqual({
    "run-begun": undone["run-begun"],
    "run-ended": undone["run-ended"],
  });
  const again = await beginRun(await failed(undone, edited(file, ofWorker)), file);
  expect(again.next?.begun.repeats).toEqual({ "the cluster": 2, w2: 2 });
});

it("a host that does not answer is left for the first run that reaches it", async () => {
  const after = await failed(state, edited(file, ofWorker));
  const closed = createServer();
  await once(closed.listen(0, "127.0.0.1"), "listening");
  const { port } = closed.address() as AddressInfo;
  closed.close();
  const down = edited(file, (one) => (one.workers[1].ssh.port = port));
  const warn = jest.spyOn(console, "warn").mockImplementation();
  expect(await repeated(after, down, false)).toEqual(["the cluster"]);
  expect(warn).toHaveBeenCalledWith(expect.stringContaining("w2 does not answer"));
  expect(await repeated(await succeeded(after, down, false), down)).toEqual(["the cluster", "w2"]);
  warn.mockRestore();
});

it("a run has begun when all hosts have passed, and has ended after its last step", async () => {
  const { get, resources } = await register({ ...file, metricsServer: true });
  const after = (point: string): string[] =>
    resources
      .filter(({ urn }) => get("kubeadm-ha:index:Run", `run-${point}`).dependencies.includes(urn))
      .map(({ name }) => name);
  expect(after("begun")).toEqual(["hosts-ready"]);
  expect(after("ended")).toEqual(
    expect.arrayContaining(["verify", "lb1-verify", "apply-manifests"]),
  );
});
