import { beginRun, edited, stateAfter, stateOf, type State } from "../../support/plans";
import { plan as register, standardInput } from "../../support/product";
import { agent, stackFile } from "../../support/stackFile";

const stacked = (version: string, imageTag?: string): any =>
  stackFile(
    { workers: 0 },
    {
      ...agent,
      kubernetes: { version, cluster: imageTag ? { etcd: { local: { imageTag } } } : {} },
    },
  );
const external = (version: string): any =>
  edited(stackFile({ etcd: 3, controlPlanes: 1, workers: 0 }, agent), (one) => {
    one.etcd.version = version;
  });
const stepsIn = (names: Iterable<string>): string[] =>
  [...names].filter((name) => name.endsWith("-intermediate-etcd")).sort();

describe("a stacked etcd", () => {
  let state: State;
  beforeAll(async () => void (state = await stateAfter(stacked("1.36.4"))));

  it("gets the release on each control plane in turn, between the check and the first update", async () => {
    expect(stepsIn(Object.keys(state))).toEqual([]);
    const run = await register(stacked("1.37.2"), { state });
    expect(run.edges("cp1-intermediate-etcd")).toContain("check-members");
    expect(run.edges("cp2-intermediate-etcd")).toContain("end-intermediate-etcd-cp1");
    expect(run.edges("cp1-update")).toContain("end-intermediate-etcd-cp3");
    const parametersOf = (name: string) => standardInput(run.command(name)).parameters;
    expect(parametersOf("cp3-intermediate-etcd")["IMAGE"]).toBe("registry.k8s.io/etcd:3.6.11-0");
    expect(parametersOf("check-members")["INTERMEDIATE_ETCD"]).toBe("3.6.11");
  });

  it("the run after the upgrade changes nothing", async () => {
    const upgraded = await stateAfter(stacked("1.37.2"), { state });
    const run = await register(stacked("1.37.2"), { state: upgraded });
    const again = stateOf(run);
    const isIgnored = (name: string) => run.command(name).options.ignoreChanges.includes("*");
    const inputs = (one: State) =>
      Object.entries(one).map(([name, { stdin }]) => [name, isIgnored(name) || stdin]);
    expect(inputs(again).sort()).toEqual(inputs(upgraded).sort());
    expect((await beginRun(upgraded, stacked("1.37.2"))).plan.actions).toEqual([]);
  });

  it("a file that is set back forgets the steps, so that the next upgrade runs them again", async () => {
    const upgraded = await stateAfter(stacked("1.37.2"), { state });
    const halfway = { ...state, "cp1-intermediate-etcd": upgraded["cp1-intermediate-etcd"] };
    const { plan } = await beginRun(halfway, stacked("1.37.2"));
    expect(plan.actions[0]?.hosts).toEqual(["cp2", "cp3"]);
    const run = await register(stacked("1.36.4"), { state: halfway });
    expect(stepsIn(run.commands.keys())).toEqual([]);
  });

  it("needs no step while a tag keeps its release, or if a tag has brought it", async () => {
    const kept = await register(stacked("1.37.2", "3.6.8-0"), { state });
    const tagged = await stateAfter(stacked("1.36.4", "3.6.11-0"), { state });
    const upgrade = await register(stacked("1.37.2"), { state: tagged });
    const all = [...kept.commands.keys(), ...Object.keys(tagged), ...upgrade.commands.keys()];
    expect(stepsIn(all)).toEqual([]);
  });
});

describe("an external etcd", () => {
  let state: State;
  beforeAll(async () => void (state = await stateAfter(external("3.5.24"))));

  it("gets the release on each member in turn, between the check and the first join", async () => {
    const run = await register(external("3.6.16"), { state });
    expect(run.edges("etcd1-intermediate-etcd")).toContain("etcd-check-members");
    expect(run.edges("etcd1-join")).toContain("etcd3-intermediate-etcd");
    expect(standardInput(run.command("etcd2-intermediate-etcd")).parameters).toMatchObject({
      INTERMEDIATE_ETCD: "3.5.32",
      SHA256_AMD64: "32".repeat(32),
    });
  });

  it("is refused without the checksums of that release", async () => {
    const joins = Object.entries(state).map(([name, one]) => [
      name,
      { ...one, stdin: one.stdin.replaceAll("3.5.24", "3.6.8") },
    ]);
    const { plan } = await beginRun(Object.fromEntries(joins), external("3.7.5"));
    expect(plan.refusals).toEqual([
      {
        problem: expect.stringMatching(/^etcd must run 3.6.11 before 3.7.5, .* has no checksums/),
        fix: expect.stringContaining("/v3.6.11/SHA256SUMS >> tests/support/etcd-SHA256SUMS`"),
      },
    ]);
  });
});
