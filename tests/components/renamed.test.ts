import { refuseRenamedCluster } from "../../components/resources/run/beginRun";
import { stackState } from "../../components/state/state";
import { loadConfig } from "../support/loadConfig";
import { stateAfter, type State } from "../support/plans";
import { setConfig } from "../support/pulumiConfig";
import { agent, stackFile } from "../support/stackFile";

const file = stackFile({ controlPlanes: 1, workers: 1 }, agent);

let created: State;
beforeAll(async () => (created = { ...(await stateAfter(file)), id: {}, pki: {} }));

/** Checks a cluster with this name in a stack that has the cluster `prod`. */
function check(name: string, editHost: (host: any) => object = () => ({}), state = created): void {
  const edit = (_: string, value: any) =>
    value?.address ? { ...value, ...editHost(value) } : value;
  setConfig(JSON.parse(JSON.stringify(file), edit));
  const resources = Object.entries(state).map(([own, one]) => [`prod-${own}`, one] as const);
  refuseRenamedCluster(stackState(name, new Map(resources)), loadConfig());
}

it.each(["main", "prod-eu"])("the new name %s is refused, with the former one", (name) => {
  expect(() => check(name)).toThrow(/cannot be renamed.*\n {2}fix: call the component prod again/);
});

it("the former name is accepted", () => {
  expect(() => check("prod")).not.toThrow();
});

it.each([
  ["other logins", ({ ssh }: any) => ({ ssh: { ...ssh, port: 2222 } })],
  ["reinstalled machines", () => ({ generation: 2 })],
])("another cluster on %s is accepted", (_, edit) => {
  expect(() => check("main", edit)).not.toThrow();
});

it("a cluster whose first run has claimed no host can get another name", () => {
  const early = Object.entries(created).filter(([name]) => /^(pki|id)$|-preflight$/.test(name));
  expect(() => check("main", undefined, Object.fromEntries(early))).not.toThrow();
});
