import { standardInput } from "../../support/product";
import type { State } from "../../support/plans";
import { up, type Run } from "../../support/runs";
import { agent, stackFile } from "../../support/stackFile";

jest.mock("../../../components/engine/firstContact", () => ({
  ...jest.requireActual("../../../components/engine/firstContact"),
  untilItAnswers: async () => undefined,
}));

const file = stackFile({ controlPlanes: 1, workers: 2 }, agent);
const withW2 = (entry: object): object => ({
  ...file,
  workers: [file.workers?.[0], { ...file.workers?.[1], ...entry }],
});

const parametersOf = (run: Run, step: string) => standardInput(run.command(step)).parameters;

/** The workers for which the run has issued a credential. */
function issuedIn(run: Run): string[] {
  if (!run.ran.includes("join-credentials")) return [];
  return (parametersOf(run, "join-credentials")["PERSON"] ?? "").split(/\n?system:node:/).slice(1);
}

/** The key in the credential that a worker's join gets. */
function keyOf(run: Run, worker: string): string {
  const { JOIN_KUBECONFIG = "" } = parametersOf(run, `${worker}-join`);
  return atob(/client-key-data: (\S+)/.exec(JOIN_KUBECONFIG)?.[1] ?? "");
}

let created: Run;
/** The state of the mocks has no keys, which changes an input of `check-members` in the second run. */
let settled: State;
beforeAll(async () => {
  created = await up({}, file);
  settled = (await up(created.state, file)).state;
});

it("each new worker gets only its own credential, which is secret and lasts less than a day", () => {
  expect(issuedIn(created)).toEqual(["w1", "w2"]);
  expect(Number(parametersOf(created, "join-credentials")["VALID_SECONDS"])).toBeLessThan(86_100);
  expect(created.command("join-credentials").options.additionalSecretOutputs).toContain("stdout");
  for (const worker of ["w1", "w2"]) {
    const { JOIN_KUBECONFIG = "" } = parametersOf(created, `${worker}-join`);
    expect(new Set(JOIN_KUBECONFIG.match(/system:node:\w+/g))).toEqual(
      new Set([`system:node:${worker}`]),
    );
    expect(created.command(`${worker}-join`).secretInputs).toContain("stdin");
  }
  expect(parametersOf(created, "cp1-join")).not.toHaveProperty("JOIN_KUBECONFIG");
});

it("a run without changes runs no step", async () => {
  const run = await up(settled, file);
  expect(run.ran).toEqual([]);
  expect(keyOf(run, "w1")).toBe(keyOf(created, "w1"));
});

it.each([
  ["another SSH user", { ...file, ssh: { ...file.ssh, user: "other" } }],
  ["a new kubeconfig", { ...file, keys: { credentials: 2 } }],
  ["a worker's maintenance", withW2({ maintenance: true })],
])("none is issued for %s", async (_, edited) => {
  const run = await up(settled, edited);
  expect(issuedIn(run)).toEqual([]);
  expect(keyOf(run, "w1")).toBe(keyOf(created, "w1"));
});

it("a failed join gets a new credential in the next run, and no other worker does", async () => {
  const reinstalled = withW2({ generation: 2 });
  const failed = await up(settled, reinstalled, "w2-join");
  const repeated = await up(failed.state, reinstalled);
  expect([issuedIn(failed), issuedIn(repeated)]).toEqual([["w2"], ["w2"]]);
  expect(keyOf(repeated, "w2")).not.toBe(keyOf(failed, "w2"));
  expect([...failed.ran, ...repeated.ran]).not.toContain("w1-join");
  expect((await up(repeated.state, reinstalled)).ran).toEqual([]);
});

it("a worker gets one when its maintenance ends", async () => {
  const away = await up(settled, withW2({ maintenance: true }));
  const back = await up(away.state, file);
  expect(issuedIn(back)).toEqual(["w2"]);
  expect(keyOf(back, "w2")).not.toBe(keyOf(created, "w2"));
});

it("all workers get one in a restore, after the control plane is back", async () => {
  const restore = { from: "latest", reason: "a test" };
  const restored = await up(settled, { ...file, restore });
  expect(issuedIn(restored)).toEqual(["w1", "w2"]);
  expect(restored.waitsFor("join-credentials")).toEqual(
    expect.arrayContaining(["restore", "cp1-join"]),
  );
  expect(issuedIn(await up(restored.state, file))).toEqual([]);
});

it("the members of an earlier release get none, and the shared one loses its bindings", async () => {
  const others = Object.entries(settled).filter(([name]) => name !== "join-credentials");
  const earlier: State = Object.fromEntries(
    others.map(([name, outputs]) => {
      const stdin = outputs.stdin
        ?.replace(/^JOIN_KUBECONFIG='[^']*'\n/m, "CREDENTIAL='1700000000'\n")
        .replace("REMOVES_JOINERS='yes'\n", "");
      return [name, { ...outputs, stdin }];
    }),
  );
  const run = await up(earlier, file);
  expect(run.ran).toEqual(["check-members", "w1-join", "w2-join"]);
  expect(run.commands.has("join-credentials")).toBe(false);
  expect((await up(run.state, file)).ran).toEqual([]);
});
