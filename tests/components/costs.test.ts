// What a run costs in Pulumi. Times are too noisy for a test, so the goldens count their causes (lab/bench/README.md#many-workers).
import { testGoldens } from "../support/golden";
import { edited } from "../support/plans";
import type { Registration } from "../support/registrations";
import { up, type Run } from "../support/runs";
import { openSshKeyFile } from "../support/sshKey";
import { stackFile } from "../support/stackFile";

jest.mock("../../components/engine/firstContact", () => ({
  ...jest.requireActual("../../components/engine/firstContact"),
  untilItAnswers: async () => undefined,
}));

const ssh = { user: "admin", privateKeyFile: openSshKeyFile() };
const fileOf = (controlPlanes: number, workers: number, firewall = {}) =>
  stackFile({ controlPlanes, workers }, { ssh, firewall });

/** What the program puts into the state, where outputs repeat the inputs. Pulumi's own fields and its encryption add about a third. */
function bytesOf({ urn, parent, dependencies, inputs }: Registration): number {
  // The state has only the digest of an uploaded file, and its temporary path differs between machines.
  const stored = { ...inputs, source: undefined };
  return Buffer.byteLength(JSON.stringify([urn, parent, dependencies, stored, stored]));
}

/** The steps that have run, the resources in the state afterwards, and their bytes. */
type Counts = readonly number[];

const countsOf = ({ ran, resources }: Run): Counts => [
  ran.length,
  resources.length,
  resources.reduce((sum, one) => sum + bytesOf(one), 0),
];
const added = (before: Run, after: Run, hosts = 1): Counts =>
  countsOf(after).map((count, i) => Math.round((count - countsOf(before)[i]!) / hosts));
const table = (rows: readonly (readonly (string | number)[])[]): string =>
  rows
    .map(([name, ...cells]) => [`${name}`.padEnd(28), ...cells.map((c) => `${c}`.padStart(10))])
    .map((cells) => `${cells.join("")}\n`)
    .join("");

let created: Run, threeWorkers: Run, fourWorkers: Run, fiveControlPlanes: Run;
let unchanged: Run, withSetting: Run;
beforeAll(async () => {
  const file = fileOf(3, 2);
  created = await up({}, file);
  threeWorkers = await up({}, fileOf(3, 3));
  fourWorkers = await up({}, fileOf(3, 4));
  fiveControlPlanes = await up({}, fileOf(5, 2));
  // A state without this key would be that of an early release, whose kubeconfig has no resources of its own.
  const state = { ...created.state, "kubeconfig-1": {} };
  unchanged = await up(state, file);
  withSetting = await up(
    state,
    edited(file, (one) => (one.kubernetes.kubelet = { maxPods: 50 })),
  );
});

const resourcesOf = (host: string): string =>
  table([
    ["resource", "bytes"],
    ...created.resources
      .filter(({ name }) => name.startsWith(`${host}-`))
      .map((one) => [one.name, bytesOf(one)])
      .sort(),
  ]);

testGoldens("costs", {
  "runs.txt": () =>
    table([
      ["3 control planes, 2 workers", "steps", "resources", "bytes"],
      ["creation", ...countsOf(created)],
      ["  each further control plane", ...added(created, fiveControlPlanes, 2)],
      ["  each further worker", ...added(created, threeWorkers)],
      ["no change", ...countsOf(unchanged)],
      ["a kubelet setting", ...countsOf(withSetting)],
    ]),
  "control-plane.txt": () => resourcesOf("cp2"),
  "worker.txt": () => resourcesOf("w2"),
});

it("in a trusted network, a worker costs as much as the one before, so nothing grows with the square of their number", async () => {
  const withWorkers = (count: number) =>
    up({}, fileOf(3, count, { trustedNetworks: ["192.168.1.0/24"] }));
  const [two, three, four] = [await withWorkers(2), await withWorkers(3), await withWorkers(4)];
  expect(added(three, four)).toEqual(added(two, three));
});

it("elsewhere, only the addresses in the firewall's three steps grow with that square", () => {
  const [steps, resources, bytes] = added(created, threeWorkers);
  // Each of two hosts has the other's address, in the inputs and in the outputs.
  const pairOfHosts = 3 * 2 * 2 * " 192.168.1.104".length;
  expect(added(threeWorkers, fourWorkers)).toEqual([steps, resources, bytes! + pairOfHosts]);
});

it("a run without a change runs no step", () => {
  expect(unchanged.ran).toEqual([]);
});
