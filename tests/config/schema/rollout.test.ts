import { rollout } from "../../../config/schema/rollout";

it("has no default for the conditions of turns, so that stack files without them keep their digests", () => {
  expect(JSON.stringify(rollout.parse(undefined))).toBe('{"workersAtOnce":1,"drainSeconds":300}');
});

it("takes any script as a command, and repeats it for five minutes", () => {
  const command = { name: "shop", run: "for a in '1' \"2\"; do\n  echo $a\ndone\n" };
  expect(rollout.parse({ afterNode: [command] }).afterNode).toEqual([
    { ...command, timeoutSeconds: 300 },
  ]);
});

it.each([
  [{ beforeNode: [{ name: "a", run: " \n" }] }, "beforeNode.0.run"],
  [{ beforeNode: [{ name: "a", run: "a\0b" }] }, "beforeNode.0.run"],
  [{ afterNode: [{ name: "a b", run: "true" }] }, "afterNode.0.name"],
  [{ afterNode: [{ name: "a", run: "true", timeoutSeconds: 0 }] }, "afterNode.0.timeoutSeconds"],
  [{ mayInterrupt: ["shop"] }, "mayInterrupt.0"],
  [{ mayInterrupt: ["default/*"] }, "mayInterrupt.0"],
  [{ mayLoseVolumes: ["PersistentVolumeClaim/default/data"] }, "mayLoseVolumes.0"],
  [{ readySeconds: 3001 }, "readySeconds"],
])("refuses %j", (settings, place) => {
  expect(rollout.safeParse(settings).error?.issues.map(({ path }) => path.join("."))).toEqual([
    place,
  ]);
});
