import { describe, expect, test } from "@jest/globals";

import { cloneCommands } from "../e2e/support/runbooks/manual";
import { shellBlocks } from "../e2e/support/runbooks/shellBlocks";

const document = (...lines: readonly string[]): string => ["# Guide", "", ...lines, ""].join("\n");
const block = (...lines: readonly string[]): string[] => ["```sh", ...lines, "```"];

describe("the blocks of a document", () => {
  const commandsOf = (...lines: readonly string[]): readonly string[] =>
    shellBlocks(document(...block(...lines))).flatMap(({ commands }) => commands);

  test("are those of shell, also with indentation", () => {
    const markdown = document(
      ...block("one"),
      ...["```yaml", "a: b", "```", "```", "what is printed", "```"],
      "## Second",
      ...block("two").map((line) => `   ${line}`),
    );
    expect(shellBlocks(markdown)).toEqual([
      { heading: "Guide", line: 4, commands: ["one"] },
      { heading: "Second", line: 14, commands: ["two"] },
    ]);
  });

  test.each([
    ["one per line", ["one", "", "two a b"], ["one", "two a b"]],
    ["over lines that end with a backslash", ["one \\", "  a", "two"], ["one \\\n  a", "two"]],
    ["over lines in quotes", ["one 'a", "b'", "two"], ["one 'a\nb'", "two"]],
    [
      "over a loop",
      ["for a in b; do", "  one", "done", "two"],
      ["for a in b; do\n  one\ndone", "two"],
    ],
  ])("have commands %s", (_, lines, commands) => {
    expect(commandsOf(...lines)).toEqual(commands);
  });

  test.each([
    ["at the end of a command", ["one", "two   # comment"]],
    ["without a space", ["one", "two #comment"]],
    ["on a line of its own", ["one", "# comment"]],
    ["inside a command", ["one", "for a in b; do # comment", "  two", "done"]],
  ])("must not contain comments %s, which zsh would run", (_, lines) => {
    expect(() => commandsOf(...lines)).toThrow("line 5: a comment; write it above the block");
  });

  test("must contain complete commands", () => {
    expect(() => commandsOf("one", "two 'a")).toThrow(
      "line 5: this command is incomplete:\ntwo 'a",
    );
    expect(() => commandsOf("one \\")).toThrow("is incomplete");
    expect(() => shellBlocks("```bash\none\n```")).toThrow('blocks of commands must be "sh"');
  });
});

test("the manual's commands for a clone are of the kinds that the journey can run on the lab", () => {
  const known =
    /^(pulumi (preview|up)$|mkdir -p ~\/|\(umask 077; pulumi stack output |export KUBECONFIG=|kubectl get nodes)/;
  const commands = cloneCommands();
  expect(commands.filter((command) => !known.test(command))).toEqual([]);
  expect(commands.join("\n")).toContain("> ~/.kube/prod.conf");
});
