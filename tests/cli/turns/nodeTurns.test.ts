import { NodeTurns, previewTurns } from "../../../cli/shared/turns/nodeTurns";
import { isBlocked, previewLines, withMayInterrupt } from "../../../cli/shared/turns/preview";
import { affected, FakeHosts } from "../../support/fakeHosts";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

let fleet: FakeHosts;
let printed: string[];
beforeEach(() => {
  [fleet, printed] = [new FakeHosts(), []];
});
const turnsOf = (file: any = stackFile()) =>
  new NodeTurns(specOf(file), fleet, "a command", {}, (line) => printed.push(line));

describe("the steps of a turn", () => {
  it("run on the first control plane that answers, and on the node itself last", async () => {
    fleet.down.set("cp2", 1).set("cp3", 1);
    expect(await turnsOf().begin("cp1", "drain")).toBe(true);
    expect(fleet.calls).toEqual(["cp2 begin-turn cp1", "cp3 begin-turn cp1", "cp1 begin-turn cp1"]);
  });

  it("leave a control plane in maintenance alone", async () => {
    const file: any = stackFile();
    file.controlPlanes[0].maintenance = true;
    await turnsOf(file).end("w1", "drain");
    await turnsOf(file).unfinished();
    expect(fleet.calls).toEqual(["cp2 end-turn w1", "cp2 preview-turns"]);
  });

  it("are not tried elsewhere after a refusal", async () => {
    fleet.broken.set("cp1 begin-turn w1", "default/shop blocks");
    await expect(turnsOf().begin("w1", "drain")).rejects.toThrow(/^default\/shop blocks$/);
    expect(fleet.calls).toEqual(["cp1 begin-turn w1"]);
  });

  it("name all control planes if none answers", async () => {
    for (const name of ["cp1", "cp2", "cp3"]) fleet.down.set(name, 1);
    await expect(turnsOf().begin("w1", "drain")).rejects.toThrow(/cp1: [^]*cp2: [^]*cp3: /);
  });

  it("show warnings, in which no word counts as a beginning", async () => {
    fleet.beginning = "warning nothing has begun\tlook after w1\n";
    expect(await turnsOf().begin("w1", "drain")).toBe(false);
    expect(printed).toEqual(["warning: nothing has begun\n  fix: look after w1"]);
  });
});

it("a preview passes over a control plane that fails, and over a login shell's greeting", async () => {
  const preview = { turns: [], volumes: [], unfinished: [] };
  fleet.broken.set("cp1 preview-turns", "no API");
  const run = async (host: string, step: any, parameters: any) =>
    `Welcome\n${await fleet.run(host, step, parameters)}`;
  expect(await previewTurns(specOf(stackFile()), { run }, { turns: [] }, {})).toEqual(preview);
  expect(fleet.calls).toEqual(["cp1 preview-turns", "cp2 preview-turns"]);
});

describe("a preview", () => {
  const turn = (node: string, ...applications: any[]) =>
    ({ nodes: [node], kind: "drain", applications }) as const;
  const volume = (claim: string, effect: any) => ({ claim, volume: "pv", nodes: ["w2"], effect });
  const previewOf = (parts: object) => ({ turns: [], volumes: [], unfinished: [], ...parts });

  it("says if there is nothing to say", () => {
    expect(previewLines(previewOf({ turns: [turn("w1")] }), withMayInterrupt)).toEqual([
      "no application is interrupted, and no pod moves",
    ]);
  });

  it("has the most serious first, and one fix for all that block", () => {
    const shop = affected("shop", "blocks", { why: "no node takes it" });
    const preview = previewOf({
      turns: [
        turn("w1", affected("web", "moves", { budgets: ["web"] }), shop),
        turn("w2", shop, affected("mail", "pauses")),
      ],
      volumes: [volume("db/data", "blocks"), volume("db/logs", "lost")],
      unfinished: [{ node: "w3", by: "pulumi up" }],
    });
    expect(previewLines(preview, withMayInterrupt)).toEqual([
      "the turn of w3 has not ended; `pulumi up` has begun it",
      "draining w1:",
      "  the Deployment default/shop blocks: no node takes it",
      "  the Deployment default/web moves; the PodDisruptionBudget web allows no eviction now, and the drain waits for it",
      "draining w2:",
      "  the Deployment default/shop blocks: no node takes it",
      "  the Deployment default/mail pauses",
      "the claim db/data blocks: its volume pv is only on w2",
      "the claim db/logs loses its data: its volume pv is only on w2",
      expect.stringMatching(/^fix: .*: add --may-interrupt default\/shop$/),
      expect.stringMatching(
        /^fix: .*`kubeadm-ha volumes empty w\d`.*mayLoseVolumes: \[db\/data\]$/,
      ),
    ]);
  });

  it("does not advise an interruption where that would not help", () => {
    const blocked = (name: string) =>
      affected(name, "blocks", { why: "never", fix: "add a replica", budgets: [name] });
    const preview = previewOf({ turns: [turn("w1", blocked("a"), blocked("b"))] });
    expect(previewLines(preview, withMayInterrupt)).toEqual([
      "draining w1:",
      "  the Deployment default/a blocks: never",
      "  the Deployment default/b blocks: never",
      "fix: add a replica",
    ]);
  });

  it("is blocked only by what would stop a run", () => {
    const others = (["waits", "ends", "pauses"] as const).map((one) => affected("a", one));
    const previews = [
      { turns: [turn("w1", ...others)], volumes: [volume("db/logs", "lost")] },
      { turns: [turn("w1"), turn("w2", affected("shop", "blocks"))] },
      { volumes: [volume("db/data", "blocks")] },
    ];
    expect(previews.map(previewOf).map(isBlocked)).toEqual([false, true, true]);
  });
});
