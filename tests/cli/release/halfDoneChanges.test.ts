// The states are those that the program leaves, with the steps of a failed run taken from the run before.
import { refuseHalfDoneChange } from "../../../cli/commands/release/halfDoneChanges";
import type { KeyState } from "../../../components/state/keyState";
import { fullName } from "../../../lab/resourceNames";
import { after, firstKeys } from "../../support/keyStates";
import { stateAfter, type State } from "../../support/plans";
import { agent, stackFile } from "../../support/stackFile";

const file = stackFile({ controlPlanes: 1, workers: 1 }, agent);
jest.spyOn(console, "warn").mockImplementation();

let created: State;
beforeAll(async () => (created = await stateAfter(file)));

function release(state: State): void {
  const resources = Object.entries(state).map(([name, outputs]) => ({
    ...{ urn: "", type: "command:remote:Command", name: fullName(name) },
    ...{ inputs: outputs as State, outputs: outputs as State },
  }));
  refuseHalfDoneChange({ component: "cluster", resources });
}

it("a cluster that has never changed its keys or its endpoint is released", () => {
  expect(() => release(created)).not.toThrow();
});

describe("a replacement of keys", () => {
  const run = (phase: string | undefined, keys: KeyState): Promise<State> => {
    const ended = { create: "run", stdin: `KEYS_STAGE='${keys.stage}'\n` };
    const state = {
      ...created,
      id: {},
      pki: { keys: JSON.stringify(keys) },
      "keys-changed": ended,
    };
    return stateAfter({ ...file, ...(phase && { keys: { replace: { phase } } }) } as typeof file, {
      state,
    });
  };

  it("is refused in the phases trust and switch, and accepted once it is called off", async () => {
    const trusting = await run("trust", firstKeys);
    expect(() => release(trusting)).toThrow(
      /in the phase trust.*\n {2}fix: go on to the phase drop/,
    );
    const switched = await run("switch", after(["trust"]));
    expect(() => release(switched)).toThrow("in the phase switch");
    const calledOff = await run(undefined, after(["trust"]));
    expect(() => release(calledOff)).not.toThrow();
  });

  it("is refused if its first run has stopped between two hosts", async () => {
    const { "cp1-update": updated } = await run("trust", firstKeys);
    expect(() => release({ ...created, "cp1-update": updated })).toThrow(
      "a change of keys has not reached all hosts; nothing was changed\n  fix: finish it with `pulumi up`",
    );
  });

  it("is accepted after the phase drop", async () => {
    const dropped = await run("drop", after(["trust", "switch"]));
    expect(() => release(dropped)).not.toThrow();
  });
});

describe("a move of the endpoint", () => {
  const loadBalancer = { kind: "existing", endpoint: "192.168.1.9" };
  const formerLoadBalancer = { ...file.loadBalancer, endpoint: "192.168.1.11" };
  let moved: State;
  beforeAll(async () => {
    moved = await stateAfter({ ...file, loadBalancer, formerLoadBalancer }, { state: created });
  });

  it("is accepted after its first run, while the former load balancer still serves", () => {
    expect(() => release(moved)).not.toThrow();
  });

  it.each([
    ["its first run has not ended", "leave-endpoint"],
    ["a worker that was in maintenance has not moved", "w1-use-endpoint"],
  ])("is refused if %s", (_, step) => {
    expect(Object.keys(moved)).toContain(step);
    expect(() => release({ ...moved, [step]: {} })).toThrow("a move of the endpoint has not ended");
  });

  it("is refused if only the certificates are issued", () => {
    const step = "cp1-certify-endpoint";
    expect(() => release({ ...created, [step]: moved[step] })).toThrow("has not ended");
  });
});
