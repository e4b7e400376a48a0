import { readManifest, valuesInYaml12 } from "../../../config/sources/manifest";

const withValue = (text: string): string =>
  `apiVersion: a.test/v1\nkind: A\nmetadata: { name: a }\nspec: ${text}\n`;

it.each([
  ["0400", 256, 400],
  ["-0644", -420, -644],
  ["0o17", 15, 15],
  ["089", 89, 89],
  ["0x1F", 31, 31],
  ["1_000", 1000, "1_000"],
  ["1.50", 1.5, 1.5],
  ["1e999", "1e999", "1e999"],
  ["1.2.3", "1.2.3", "1.2.3"],
  ["12:30", "12:30", "12:30"],
  ["2026-01-02", "2026-01-02", "2026-01-02"],
  ["'0400'", "0400", "0400"],
  ["yes", true, "yes"],
  ["Off", false, "Off"],
  ["n", false, "n"],
  ["yES", "yES", "yES"],
  ["{ on: 1 }", { true: 1 }, { on: 1 }],
])("%s is %j for kubectl, and %j in YAML 1.2", (text, applied, digested) => {
  expect(readManifest(withValue(text)).objects[0]?.value["spec"]).toEqual(applied);
  expect(valuesInYaml12(withValue(text))[0]?.["spec"]).toEqual(digested);
});

it("a document that is there twice has its own lines each time", () => {
  const text = `---\n${withValue("1")}---\nkind: [\n`.repeat(2);
  const { objects, faults } = readManifest(text);
  expect(objects.map(({ line }) => line)).toEqual([2, 9]);
  expect(faults.map(({ line }) => line)).toEqual([8, 15]);
});
