// Traefik moves from the workers to the control plane nodes. Up to 1.2.0 it ran on all workers, as it does here with a pool of them all.
import { parse } from "yaml";

import { readAssignments } from "../../../components/text/assignments";
import { beginRun, edited, stateAfter, stateOf, type State } from "../../support/plans";
import { plan as register } from "../../support/product";
import { up } from "../../support/runs";
import { agent, stackFile } from "../../support/stackFile";

jest.mock("../../../components/engine/firstContact", () => ({
  ...jest.requireActual("../../../components/engine/firstContact"),
  untilItAnswers: () => Promise.resolve(),
}));

const onControlPlanes = (controlPlanes: number): any =>
  edited(stackFile({ controlPlanes, balancers: 2 }, { ...agent, ingress: {} }), (file) => {
    file.loadBalancer.ports = [{ name: "mail", port: 25, nodePort: 30025 }];
  });
const onWorkers = (controlPlanes: number): any =>
  edited(onControlPlanes(controlPlanes), (file) => {
    file.pools = [{ name: "all" }];
    for (const entry of [file.ingress, ...file.workers]) entry.pool = "all";
  });
const linesOf = async (state: State, file: object): Promise<string> =>
  (await beginRun(state, file)).plan.actions.map(({ text }) => text).join("\n");

describe("with three control plane nodes", () => {
  const file = onControlPlanes(3);
  let before: State;
  let moving: Awaited<ReturnType<typeof register>>;
  beforeAll(async () => {
    before = await stateAfter(onWorkers(3));
    moving = await register(file, { state: before });
  });

  it("the plan names the move, and neither an outage nor a turn", async () => {
    const { plan, rollout } = await beginRun(before, file);
    expect(JSON.stringify(plan)).toContain("move Traefik from w1 and w2 to cp1, cp2 and cp3");
    expect(JSON.stringify(plan)).not.toContain("no answer");
    expect(rollout.turns).toEqual([]);
  });

  it("the new pods come first, then the load balancers, and the former pods go last", () => {
    const state = stateOf(moving);
    expect(before).not.toHaveProperty("extend-ingress");
    expect(readAssignments(state["extend-ingress"].stdin)).toMatchObject({ NODES: "cp1 cp2 cp3" });
    for (const step of ["lb1-configure", "lb2-configure"]) {
      expect(moving.waitsFor(step)).toContain("extend-ingress");
      expect(moving.waitsFor("apply-manifests")).toContain(step);
      expect(readAssignments(state[step].stdin)["FORWARDED_PORTS"]).toBe(
        "http 80 cp1 cp2 cp3\nhttps 443 cp1 cp2 cp3\nmail 25 w1 w2",
      );
    }
  });

  it("the step runs again for the same move, after a run that failed and was reverted", async () => {
    const { "extend-ingress": extended } = stateOf(moving);
    const state = { ...before, "extend-ingress": extended };
    const again = await register(file, { state });
    expect(again.command("extend-ingress").options.ignoreChanges).toEqual([]);
    expect(stateOf(again)["extend-ingress"].stdin).not.toBe(extended.stdin);
  });

  it("the revert of a move that failed in apply-manifests starts the pods first, too", async () => {
    const { state } = await up({}, onWorkers(3));
    const failed = await up(state, file, "apply-manifests");
    const reverted = await up(failed.state, onWorkers(3));
    expect(reverted.ran).toEqual(expect.arrayContaining(["extend-ingress", "apply-manifests"]));
    expect((await up(reverted.state, onWorkers(3))).ran).toEqual([]);
  }, 120_000);

  it("afterwards nothing is left to do, and the step never runs again by itself", async () => {
    const state = stateOf(moving);
    expect(await linesOf(state, file)).toBe("");
    const later = await register(file, { state });
    expect(later.command("extend-ingress").options.ignoreChanges).toContain("*");
    expect(await linesOf(state, onWorkers(3))).toContain("from cp1, cp2 and cp3 to w1 and w2");
  });

  it("the step runs on a node that has joined, if the first one is replaced", async () => {
    const replaced = edited(file, ({ controlPlanes }) => (controlPlanes[0].generation = 2));
    const { stdin } = stateOf(await register(replaced, { state: before }))["extend-ingress"];
    expect(readAssignments(stdin)).toMatchObject({ HOST_NAME: "cp2" });
  });

  it("a restore does not wait for an API that it has yet to bring back", async () => {
    const restoring = { ...file, restore: { from: "latest", reason: "test" } };
    const run = await register(restoring, { state: before });
    expect(run.commands.has("extend-ingress")).toBe(false);
  });
});

describe("with one control plane node", () => {
  const file = onControlPlanes(1);
  let before: State;
  beforeAll(async () => void (before = await stateAfter(onWorkers(1))));

  it("the plan stops, and each of its choices goes on", async () => {
    const [refusal] = (await beginRun(before, file)).plan.refusals;
    expect(refusal?.problem).toContain("cp1 alone would serve the ingress");
    const [accepting, pools, inPool] = (refusal?.fix?.match(/^ {4}.*/gm) ?? []).map((line) =>
      parse(line),
    );
    const choices = [
      { ...file, ingress: accepting },
      {
        ...file,
        pools,
        ingress: inPool,
        workers: file.workers.map((w: object) => ({ ...w, ...inPool })),
      },
      onControlPlanes(3),
    ];
    for (const choice of choices) expect((await beginRun(before, choice)).error).toBeUndefined();
    expect(await linesOf(before, choices[0])).toContain("the ingress pauses");
    expect(await linesOf(before, choices[1])).not.toContain("move Traefik");
  });

  it("a new cluster, and one that only now gets the ingress, are not asked", async () => {
    expect((await beginRun({}, file)).error).toBeUndefined();
    const state = await stateAfter({ ...file, ingress: { enabled: false } });
    expect((await beginRun(state, file)).error).toBeUndefined();
  });
});
