// A run on a machine whose `ssh` does not work.
import { requireSshForAddons } from "../../../components/resources/addons/send";
import { sshClientFault } from "../../../components/ssh/clientFault";
import { fullName } from "../../../lab/resourceNames";
import { formerState } from "../../support/formerState";
import { loadConfig } from "../../support/loadConfig";
import { edited, stateAfter, type State } from "../../support/plans";
import { projectName, setConfig, stackName } from "../../support/pulumiConfig";
import { registrations } from "../../support/registrations";
import { agent, stackFile } from "../../support/stackFile";

jest.mock("../../../components/ssh/clientFault");

const manifest = "{ apiVersion: v1, kind: ConfigMap, metadata: { name: one } }";
const plain = stackFile({ controlPlanes: 1, workers: 1 }, agent);
const withAddons = { ...plain, metricsServer: true, addons: [{ name: "one", manifest }] };
const refusal =
  "this run must send the manifests of add-ons or metrics-server with `ssh`, but it is missing; nothing was changed\n  fix: install it, then run `pulumi up` again";

let applied: State;
let checks: number;
beforeAll(async () => {
  applied = await stateAfter(withAddons);
  checks = jest.mocked(sshClientFault).mock.calls.length;
  jest.mocked(sshClientFault).mockReturnValue({ problem: "it is missing", fix: "install it" });
});

async function refusalOf(file: any, state: State = {}, preview = false) {
  setConfig(file);
  const outputsInState = Object.fromEntries(
    Object.entries(state).map(([name, outputs]) => [fullName(name), outputs]),
  );
  let message: string | undefined;
  const program = async () => {
    try {
      requireSshForAddons(await formerState(), loadConfig());
    } catch (error) {
      message = (error as Error).message;
    }
  };
  const run = { project: projectName, stack: stackName, inState: Object.keys(outputsInState) };
  await registrations(program, () => ({}), { ...run, outputsInState, preview });
  return message;
}

it("the program checks ssh once", () => {
  expect(checks).toBe(1);
});

it.each([
  [{ metricsServer: true }, refusal],
  [{ addons: withAddons.addons }, refusal],
  [{}, undefined],
])("a first run with %j", async (more, expected) => {
  expect(await refusalOf({ ...plain, ...more })).toBe(expected);
});

it.each<[string, (file: any) => unknown, string | undefined]>([
  ["a removed add-on", (file) => (file.addons = []), refusal],
  ["the end of metrics-server", (file) => (file.metricsServer = false), refusal],
  ["an upgrade", (file) => (file.kubernetes.version = "1.37.3"), refusal],
  ["a new label", (file) => (file.workers[0].labels = { a: "b" }), undefined],
])("a later run with %s", async (_, edit, expected) => {
  expect(await refusalOf(edited(withAddons, edit), applied)).toBe(expected);
});

it("a preview is not refused", async () => {
  expect(await refusalOf(withAddons, {}, true)).toBeUndefined();
});
