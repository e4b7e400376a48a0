import { conversions } from "../e2e/support/manual/conversions";
import { procedures } from "../e2e/support/manual/procedures";
import { partsOf } from "../e2e/support/manual/section";
import { tasks } from "../e2e/support/manual/tasks";
import { volumeBackups } from "../e2e/support/manual/volumeBackups";
import { commandsBelow } from "../e2e/support/runbooks/manual";

it.each([
  ...Object.entries(tasks),
  ...Object.entries(conversions),
  ...Object.entries(procedures),
  ...Object.entries(volumeBackups),
])("the manual has what scenarios need for the task %s", (_, read) => {
  expect(read).not.toThrow();
});

it("getting-started.md creates a cluster with the README's commands, which a scenario runs", () => {
  const { passphrase, init, up } = tasks.create();
  expect(commandsBelow("README.md", "Create a cluster")).toEqual(
    expect.arrayContaining([passphrase, init, up]),
  );
});

it("the regular maintenance also installs kernels and libraries, which nothing else may update", () => {
  expect(tasks.maintain().maintain).toContain("--packages");
});

describe("the parts of a section", () => {
  const page = [
    ...["# Task", "1. It prints `all", "   done`:"],
    ...["   ```yaml", "   a:", "     b: 1", "   ```"],
    ...["```", "# no heading", "```"],
    ...["```sh", "first", "second", "```"],
    ...["## Next", "```sh", "third", "```"],
  ].join("\n");
  const commands = { one: /^f/, two: /^s/ };

  it("are its commands, blocks and quotes", () => {
    expect(partsOf(page, "Task", { commands, texts: { yaml: /^a:/, quote: /done/ } })).toEqual({
      one: "first",
      two: "second",
      yaml: "a:\n  b: 1",
      quote: "all done",
    });
    expect(partsOf(page, "Task", { commands: { two: /^s/ }, notRun: [/^f/] })).toEqual({
      two: "second",
    });
  });

  it.each([
    ["Other", { commands }, "no such heading"],
    ["Task", { commands: { one: /^f/ } }, "no scenario knows this command: second"],
    ["Task", { commands: { two: /^s/, one: /^f/ } }, "should match /^s/, but is: first"],
    ["Task", { commands: { ...commands, three: /^t/ } }, "should match /^t/, but is: missing"],
    ["Task", { commands, texts: { quote: /third/ } }, "no block and no quote matches /third/"],
  ])("are refused if the page does not fit: %#", (heading, wanted, message) => {
    expect(() => partsOf<string, string>(page, heading, wanted)).toThrow(message);
  });
});
