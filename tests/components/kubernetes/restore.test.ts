import { restoreId } from "../../../components/state/restoreProgress";
import { stateAfter, type State } from "../../support/plans";
import { standardInput } from "../../support/product";
import { runProgram } from "../../support/program";
import type { Registration } from "../../support/registrations";
import { agent, stackFile } from "../../support/stackFile";

const restore = { from: "latest", reason: "a mistake", evenIfHealthy: true };
const id = restoreId(restore);

/** The resources of a run, by their names without the cluster's. @param state the standard input that steps have in the state. */
async function run(
  etcd: number,
  more: object,
  state: Record<string, string> = {},
  preview = false,
) {
  const entries = Object.entries(state).map(([name, stdin]) => [`cluster-${name}`, { stdin }]);
  const outputsInState = Object.fromEntries(entries) as Record<string, object>;
  const all = await runProgram(() => ({ ...stackFile({ etcd }, agent), ...more }), {
    inState: Object.keys(outputsInState),
    outputsInState,
    preview,
  });
  const byUrn = new Map(all.map((one) => [one.urn, one]));
  const nameOf = (one: Registration): string => one.name.replace("cluster-", "");
  const steps = new Map(
    all.filter(({ type }) => type.startsWith("command:")).map((one) => [nameOf(one), one]),
  );
  return {
    names: [...steps.keys()],
    parameters: (name: string) => standardInput(steps.get(name)!).parameters,
    /** All that must have succeeded before this step begins. */
    before(name: string): string[] {
      const found = new Set(steps.get(name)!.dependencies);
      for (const urn of found) byUrn.get(urn)?.dependencies.forEach((one) => found.add(one));
      return [...found].flatMap((urn) => (byUrn.has(urn) ? [nameOf(byUrn.get(urn)!)] : []));
    },
  };
}

describe.each([
  ["stacked", 0, "cp2-stop-etcd"],
  ["external", 3, "etcd2-stop-etcd"],
])("a restore of %s etcd", (_, etcd, stop) => {
  let product: Awaited<ReturnType<typeof run>>;
  beforeAll(async () => (product = await run(etcd, { restore, profile: "hardened" })));

  it("contacts no worker before all control planes are back", () => {
    const ofWorkers = product.names.filter((name) => /^w\d-/.test(name));
    expect(ofWorkers).toEqual(expect.arrayContaining(["w1-preflight", "w2-upload", "w2-update"]));
    for (const name of ofWorkers) {
      expect(product.before(name)).toEqual(expect.arrayContaining(["cp1-join", "cp3-join"]));
    }
  });

  it("has no step that could fail beside the stop of etcd", () => {
    const beside = product.names.filter(
      (name) => !product.before(stop).includes(name) && !product.before(name).includes(stop),
    );
    expect(beside.filter((name) => !name.endsWith("-stop-etcd"))).toEqual([]);
  });

  it("compares the data of the other members with its source before it stops any", () => {
    const inspections = product.before(stop).filter((name) => name.endsWith("-inspect-etcd-data"));
    const prefix = etcd === 0 ? "cp" : "etcd";
    expect(inspections.sort()).toEqual([2, 3].map((n) => `${prefix}${n}-inspect-etcd-data`));
  });

  it("brings all control planes back before it checks or updates any", () => {
    expect(product.before("cp3-return")).toEqual(expect.arrayContaining(["restore", "cp2-return"]));
    expect(product.before("check-members")).toContain("cp3-return");
    expect(product.before("cp1-update")).toContain("check-members");
    expect(product.parameters("cp1-update")["RESTORED"]).toBe(id);
  });

  it("compares the workers' machines before they join", () => {
    expect(product.parameters("check-members")["MEMBERS"]).toContain("w1 192.168.1.101 - worker");
    expect(product.parameters("check-workers")["MEMBERS"]).toContain("/192.168.1.101/1 worker");
    expect(product.before("w1-join")).toContain("check-workers");
  });

  it("checks Pod Security last", () => {
    expect(product.before("check-pod-security")).toContain("encrypt-secrets");
    expect(product.parameters("check-pod-security")["ONLY_POD_SECURITY"]).toBe("yes");
  });
});

describe("the inspection of the members' data", () => {
  const inspection = "cp2-inspect-etcd-data";
  const fetchAfter = async (state: State) => {
    const next = await stateAfter(stackFile({}, { ...agent, restore }), { state });
    return { inspection: next[inspection]?.stdin, fetch: next["fetch-snapshot"].stdin };
  };
  let restored: State;
  beforeAll(async () => {
    restored = await stateAfter(stackFile({}, { ...agent, restore }));
  });

  it("runs again after a refusal, because the data may have changed", async () => {
    const refused = { ...restored };
    delete refused["fetch-snapshot"];
    expect(restored[inspection].stdin).toContain("ATTEMPT='1'");
    expect((await fetchAfter(refused)).inspection).toContain("ATTEMPT='2'");
  });

  it("does not run again once the source is accepted", async () => {
    const fetch = restored["fetch-snapshot"].stdin.replace(
      /INSPECTED='[^']*'/,
      "INSPECTED='cp2 member intact 5\ncp3 member damaged 0'",
    );
    const state = {
      ...restored,
      "fetch-snapshot": { ...restored["fetch-snapshot"], stdin: fetch },
    };
    expect(await fetchAfter(state)).toEqual({ inspection: restored[inspection].stdin, fetch });
  });

  it("is not added to a restore that release 1.0.0 has begun", async () => {
    const fetch = restored["fetch-snapshot"].stdin.replace(/INSPECTED='[^']*'\n/, "");
    const others = Object.entries(restored).filter(([name]) => !name.includes("-inspect-"));
    const state = {
      ...Object.fromEntries(others),
      "fetch-snapshot": { ...restored["fetch-snapshot"], stdin: fetch },
    };
    expect(await fetchAfter(state)).toEqual({ inspection: undefined, fetch });
  });
});

it("shows the workers' steps in a preview", async () => {
  expect((await run(0, { restore }, {}, true)).names).toContain("w2-update");
});

it("keeps its id when the section is removed, for the hosts that have yet to follow", async () => {
  const product = await run(0, {}, { "check-members": `RESTORED='${id}'\n` });
  expect(product.parameters("w1-join")["RESTORED"]).toBe(id);
  expect(product.names).not.toContain("restore");
});

it.each([
  ["keeps its order", "1.37.2", true],
  ["lets an upgrade check the workers first", "1.37.1", false],
])("a restore that has ended %s", async (_, version, waits) => {
  const state = {
    verify: `RESTORED='${id}'\n`,
    "check-workers": `KUBERNETES_VERSION='${version}'\n`,
  };
  const product = await run(0, { restore }, state);
  expect(product.before("w1-preflight").includes("addons")).toBe(waits);
});
