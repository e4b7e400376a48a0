import type { State } from "../../support/plans";
import { standardInput } from "../../support/product";
import { expectOrder, up, type Run } from "../../support/runs";
import { agent, stackFile } from "../../support/stackFile";

jest.mock("../../../components/ssh/runOverSsh");
jest.mock("../../../components/engine/firstContact", () => ({
  ...jest.requireActual("../../../components/engine/firstContact"),
  untilItAnswers: async () => undefined,
}));
jest.setTimeout(120_000);

const fileWith = (edit: (file: any) => void = () => undefined, controlPlanes = 5): object => {
  const file = stackFile({ controlPlanes, workers: 1 }, agent);
  edit(file);
  return file;
};
const restore = { from: "member", host: "cp1", reason: "a test" };
const listed = (run: Run, step = "publish-roster"): string[] =>
  standardInput(run.command(step)).parameters["MEMBERS"]?.match(/^\S+/gm) ?? [];
const watchers = ({ ran }: Run): string[] => ran.filter((name) => name.endsWith("-watch-roster"));

let created: State;
beforeAll(async () => {
  created = (await up({}, fileWith())).state;
});

it("drops removed hosts after they have left, and runs no step on the others for that", async () => {
  const file = fileWith(undefined, 3);
  const run = await up(created, file);
  expect(listed(run)).toEqual(["cp1", "cp2", "cp3", "lb1"]);
  expectOrder(run, "reconcile-members", "publish-roster", "verify");
  expect(watchers(run)).toEqual([]);
  expect((await up(run.state, file)).ran.filter((name) => name.includes("roster"))).toEqual([]);
});

it("a restore drops a lost host at once, and a removed host only after its drain", async () => {
  const run = await up(
    created,
    fileWith((file) => {
      file.restore = restore;
      file.controlPlanes[3].gone = true;
    }, 4),
  );
  expect(listed(run, "restore-roster")).toEqual(["cp1", "cp2", "cp3", "cp5", "lb1"]);
  expect(listed(run)).toEqual(["cp1", "cp2", "cp3", "lb1"]);
  expectOrder(run, "cp3-return", "restore-roster", "check-members");
  expect(watchers(run)).toEqual([]);
});

it("a host in maintenance stays listed until a restore, and is taken back afterwards", async () => {
  const away = (file: any): void => void (file.controlPlanes[4].maintenance = true);
  const before = await up(created, fileWith(away));
  expect(listed(before)).toContain("cp5");
  const restored = await up(
    before.state,
    fileWith((file) => away(Object.assign(file, { restore }))),
  );
  expect(listed(restored)).not.toContain("cp5");
  const later = await up(restored.state, fileWith(away));
  expect(listed(later)).not.toContain("cp5");
  const back = await up(later.state, fileWith());
  expect(watchers(back)).toEqual(["cp5-watch-roster"]);
  expectOrder(back, "cp5-watch-roster", "cp5-certificates", "cp5-join", "publish-roster");
  expect(listed(back)).toContain("cp5");
  expect(watchers(await up(back.state, fileWith()))).toEqual([]);
});
