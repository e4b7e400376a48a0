import { validate } from "../../../config/checks/validate";
import { drawRound, type Round } from "../../e2e/support/operator/draw";
import { mayInterrupt, settings } from "../../e2e/support/operator/settings";
import {
  corrected,
  editFor,
  home,
  isSame,
  memberAt,
  towardsHome,
  withInterruptible,
  withMembers,
  withRole,
  withSetting,
  type Wish,
} from "../../e2e/support/operator/wish";
import { committed, hostEntry, type Origin } from "../../e2e/support/suite/stackFile";

const rounds = Array.from({ length: 1500 }, (_, seed) => drawRound(String(seed), 1, home));

function problemsOf(wish: Wish): unknown {
  const origin: Origin = {
    stack: "x",
    from: "dev",
    network: ["198.18.0", "198.18.1"],
    ports: ["22", "23"],
  };
  const stack = committed(origin);
  editFor(wish, (name, at) => hostEntry(origin, name, at))(stack);
  const entries = Object.entries(stack.config).map(([key, value]) => [key.split(":")[1], value]);
  const result = validate(Object.fromEntries(entries));
  return "problems" in result ? result.problems : [];
}

describe("a drawn round", () => {
  it("only depends on the seed, its number and the file", () => {
    expect(drawRound("7", 1, home)).toEqual(rounds[7]);
    expect(drawRound("7", 2, home)).not.toEqual(rounds[7]);
  });

  it("has one or two edits, distinct addresses, and at most one erased control plane", () => {
    for (const { edits, wish, reinstalled } of rounds) {
      expect([1, 2]).toContain(edits.length);
      expect(new Set(wish.members.map(({ at }) => at)).size).toBe(wish.members.length);
      expect(reinstalled.filter(({ role }) => role === "controlPlane").length).toBeLessThan(2);
    }
  });

  it.each<[string, (round: Round) => boolean | undefined]>([
    ["all control planes replaced", ({ wish }) => wish.members.every(({ at }) => at > 13)],
    ["a restore beside a setting", ({ wish }) => wish.restore && "API server" in wish.settings],
    ["a restore while a worker is down", ({ wish, down }) => wish.restore && down?.name === "w1"],
    ["a new name at an old address", ({ edits }) => edits.includes("reinstall cp1 as cp1b")],
    ["a reboot of the worker", ({ rebooted }) => rebooted?.name === "w1"],
    ["no worker left", ({ wish }) => withRole(wish, "worker").length === 0],
    ["an interrupted bad value", (r) => r.interruption && r.edits.join().includes("bad value")],
    [
      "maintenance of a host that is down and has no Node",
      ({ wish, down, deletedNode }) =>
        wish.members.some((m) => m.maintenance && m.at === down?.at && m.at === deletedNode?.at),
    ],
  ])("can have %s", (_, has) => {
    expect(rounds.some(has)).toBe(true);
  });
});

describe("the operator's stack files", () => {
  const drawn = Object.entries(settings).filter(([name]) => name !== mayInterrupt);

  it.each(drawn)("are valid with each value of %s", (name, { good, bad }) => {
    // A bad value that the schema refuses would never reach a host.
    for (const value of good.concat(bad ?? [])) {
      expect(problemsOf(withSetting(home, name, value))).toEqual([]);
    }
  });

  it("are valid with labels and maintenance, and invalid with two control planes", () => {
    expect(problemsOf(withMembers(home, [11], { maintenance: true, rack: "a" }))).toEqual([]);
    expect(problemsOf({ ...home, members: home.members.slice(1) })).not.toEqual([]);
  });

  it("are valid with applications that may be interrupted", () => {
    expect(problemsOf(withInterruptible(home, ["gate/gate", "inhabitants/shop"]))).toEqual([]);
  });

  it("lose only their bad values when they are corrected", () => {
    const former = withSetting(home, "scheduler", "1s");
    const wish = {
      ...home,
      settings: { scheduler: "wrong", kubelet: "100", dnsDomain: "other.local" },
    };
    expect(corrected(wish, former).settings).toEqual({ scheduler: "1s", kubelet: "100" });
  });

  it("return to the first file one control plane at a time", () => {
    const far = { members: [14, 12, 15].map(memberAt), settings: { kubelet: "100" } };
    const way: string[] = [];
    let wish = withMembers(far, [12], { name: "cp2b", machine: "cp2b" });
    while (!isSame(wish, home) && way.length < 9) {
      wish = towardsHome(wish);
      way.push(wish.members.map(({ name }) => name).join(" "));
    }
    expect(way).toEqual(["cp1 cp2b cp5 w1", "cp1 cp2 cp5 w1", "cp1 cp2 cp3 w1"]);
    expect(towardsHome({ ...home, members: [memberAt(13)] })).toBe(home);
  });
});
