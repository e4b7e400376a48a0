import { connectionFailure } from "../../../components/engine/connectionFailure";
import { decide, type Situation, type Try } from "../../e2e/support/operator/moves";
import { adviceOf, outcomeOf, type Run } from "../../e2e/support/operator/run";
import {
  home,
  interruptible,
  withInterruptible,
  withSetting,
  type Wish,
} from "../../e2e/support/operator/wish";

const edited = withSetting(home, "kubelet", "100");
const calm: Situation = {
  former: home,
  way: "fix",
  down: undefined,
  hasDeletedNode: false,
  isIrreversible: false,
};

function runOf(...lines: string[]): Run {
  return {
    code: 1,
    output: ["Diagnostics:", ...lines].join("\n"),
    plan: undefined,
    interrupted: false,
  };
}

function failed(wish: Wish, fix: string, problem = "cp1: verify: it fails"): Try {
  return { move: { why: "", wish, replace: [] }, outcome: "failed", advice: [{ problem, fix }] };
}

it("reads the fixes of errors once, and not those of warnings", () => {
  const error = ["    cp1: join: it fails:", "        why", "      fix: do this"];
  const run = runOf(
    "    warning: cp1: verify: down: w1",
    "      fix: bring them back",
    "    error: Process exited with status 1:",
    ...error,
    ...error,
  );
  expect(adviceOf(run)).toEqual([{ problem: "cp1: join: it fails:\nwhy", fix: "do this" }]);
});

it("reads the fixes in a preflight's list", () => {
  const run = runOf(`    error: Process exited with status 3: running "bash -s":
    w1b: does not meet the requirements of its role, worker; nothing was changed:
      - is w1 (worker) of this cluster; remove that entry`);
  expect(adviceOf(run)).toEqual([
    { problem: "is w1 (worker) of this cluster", fix: "remove that entry" },
  ]);
});

it("tells a refusal before any step from one on a host", () => {
  const run = runOf("    error: nothing was changed");
  expect(outcomeOf(run)).toBe("refused");
  const plan = { cluster: "x", actions: [], needsApproval: [], warnings: [], refusals: [] };
  expect(outcomeOf({ ...run, plan })).toBe("failed");
});

describe("after a failed run, the operator", () => {
  const unreachable = (error: string): Try => {
    const host = {
      name: "w1",
      login: { host: "127.0.0.1", port: 2321, user: "admin" },
    };
    const text = connectionFailure(host as never, "update", error) ?? "";
    return { ...failed(edited, ""), advice: adviceOf(runOf(`    error: ${text}`)) };
  };

  it.each(["connection refused", "dial tcp: timeout", "EOF"])(
    "switches a host on after %s",
    (error) => {
      const { move } = decide([unreachable(error)], { ...calm, down: 21 });
      expect(move).toMatchObject({
        why: "the fix: switch the host on",
        wish: edited,
        switchesOn: true,
      });
    },
  );

  it("puts a host into maintenance if the fix offers that", () => {
    const fix =
      "check that it is up. If w1 is down for a while, set `maintenance: true` in its entry";
    const { move } = decide([failed(edited, fix)], { ...calm, down: 21, way: "maintenance" });
    expect(move?.wish.members.filter((one) => one.maintenance)).toMatchObject([{ name: "w1" }]);
  });

  it("repeats the steps of the hosts that the problem names", () => {
    const fix = "run all steps of each again: `pulumi up --replace '**Command::*-NAME-*'`";
    const { move } = decide(
      [failed(edited, fix, "cp1: reconcile-members: no members: cp3, w1")],
      calm,
    );
    expect(move?.replace).toEqual(["**Command::*-cp3-*", "**Command::*-w1-*"]);
  });

  it("corrects a bad value, or takes the former file if the round says so", () => {
    const tries: [Try] = [
      failed(withSetting(edited, "scheduler", "wrong"), "correct kubernetes in the stack file"),
    ];
    expect(decide(tries, calm).move?.wish).toEqual(edited);
    expect(decide(tries, { ...calm, way: "former" }).move?.wish).toEqual(home);
  });

  it("adds the applications that block a turn to those that may be interrupted", () => {
    const run = runOf(
      "    waiting for another Ready pod of inhabitants/shop",
      "    cp1: begin-turn: w1 cannot be taken out of service now, and no pod there was touched:",
      "        the Deployment inhabitants/shop: shop-1 is its last Ready pod",
      "      fix: give each application a Ready pod on another node; or accept the interruption: set kubernetes.rollout.mayInterrupt: [inhabitants/shop, inhabitants/store]; then run `pulumi up` again",
    );
    const last = { ...failed(withInterruptible(edited, ["gate/gate"]), ""), advice: adviceOf(run) };
    const { move } = decide([last], { ...calm, down: 11 });
    expect(interruptible(move?.wish ?? home)).toEqual([
      "gate/gate",
      "inhabitants/shop",
      "inhabitants/store",
    ]);
  });

  it("reports a fix that it does not understand, and takes the former file", () => {
    const { move, findings, notes } = decide([failed(edited, "see the journal")], calm);
    expect([move?.wish, findings]).toEqual([home, []]);
    expect(notes).toContain("this fix was not understood: see the journal");
  });

  it("finds a fix that does not help", () => {
    const first = failed(edited, "run `pulumi up` again");
    const second = { ...first, move: decide([first], calm).move ?? first.move };
    const { move, findings } = decide([first, second], calm);
    expect([move?.wish, findings]).toEqual([home, [expect.stringContaining("did not help")]]);
  });

  it("finds a former file that is no way out, except after a restore or an erasure has begun", () => {
    const tries: [Try, Try] = [failed(edited, "see the journal"), failed(home, "see the journal")];
    expect(decide(tries, calm)).toMatchObject({
      move: undefined,
      findings: [expect.stringContaining("no way out")],
    });
    expect(decide(tries, { ...calm, isIrreversible: true })).toMatchObject({
      move: { wish: edited },
      findings: [],
    });
  });
});
