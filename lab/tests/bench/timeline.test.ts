import { criticalPath } from "../../bench/timeline/criticalPath";
import { timeline } from "../../bench/timeline/picture";
import { timesOf, type PlannedRun } from "../../bench/timeline/steps";

function run(name: string, begin: number, end: number, after: readonly string[]): PlannedRun {
  return { name, host: name.split("-")[0] ?? "", step: "step", begin, end, after };
}

describe("critical path", () => {
  const runs = [
    run("cp1-prepare", 0, 20, []),
    run("lb1-prepare", 0, 9, []),
    run("init", 20.5, 35, ["cp1-prepare", "lb1-prepare"]),
    run("w1-join", 35.2, 40, ["init"]),
    run("cp2-join", 35.2, 47, ["init"]),
    run("verify", 47.3, 55, ["w1-join", "cp2-join", "not-there"]),
  ];

  it("goes back from the last step, each time to the dependency that ended last", () =>
    expect(criticalPath(runs).map(({ name }) => name)).toEqual([
      "cp1-prepare",
      "init",
      "cp2-join",
      "verify",
    ]));

  it("of no steps is empty", () => expect(criticalPath([])).toEqual([]));

  it("is drawn with a row for each host, a bar for each step, and the path in another color", () => {
    const svg = timeline("a run", ["lb1", "cp1"], runs.slice(0, 2), runs.slice(0, 1));
    expect(svg).toMatch(/^<svg /);
    for (const text of ["a run", ">lb1<", ">cp1<", "on the critical path", "seconds"])
      expect(svg).toContain(text);
    const onPath = (text: string): number => text.split('fill="#c2410c"').length;
    // The legend has the color, too.
    const without = timeline("a run", ["lb1", "cp1"], runs.slice(0, 2), []);
    expect(onPath(svg)).toBe(onPath(without) + 1);
  });
});

describe("a step's times", () => {
  const lines = [
    [100, "preflight: begin"],
    [200, "preflight: end"],
    [300, "prepare-node: begin"],
    [350, "prepare-node: installing kubelet"],
    [400, "prepare-node: end"],
    [500, "init: begin"],
    [600, "init: end"],
    [700, "join: begin"],
  ] as const;

  it("are those of the Command's own step", () => {
    expect(timesOf("cp1-prepare", "cp1", lines)).toEqual({
      step: "prepare-node",
      begin: 300,
      end: 400,
    });
    expect(timesOf("init", "cp1", lines)).toEqual({ step: "init", begin: 500, end: 600 });
  });

  it("tell a load balancer's configuration from the two runs of its firewall's", () => {
    const steps = ["configure-firewall", "configure-load-balancer", "configure-firewall"];
    const logged = steps.flatMap((step, i) => [
      [i * 100, `${step}: begin`] as const,
      [i * 100 + 50, `${step}: end`] as const,
    ]);
    const commands = ["lb-firewall", "lb-configure", "lb-dismiss-hosts"];
    expect(commands.map((name) => timesOf(name, "lb", logged)?.begin)).toEqual([0, 100, 200]);
  });

  it("are undefined for a step that has not ended or not run", () => {
    expect(timesOf("cp1-join", "cp1", lines)).toBeUndefined();
    expect(timesOf("cp1-certificates", "cp1", lines)).toBeUndefined();
  });
});
