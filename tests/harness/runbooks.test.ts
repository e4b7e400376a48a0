import { spawnSync } from "node:child_process";

import { describe, expect, test } from "@jest/globals";

import { decide, runbooks, type Runbook } from "../e2e/support/runbooks/decidedRunbooks";
import { asDocumented, onStack } from "../e2e/support/runbooks/ownHosts";
import { decisions, type Decisions } from "../e2e/support/runbooks/runbooks";
import { shellBlocks } from "../e2e/support/runbooks/shellBlocks";
import type { Origin } from "../e2e/support/suite/stackFile";

const document = (...lines: readonly string[]): string => ["# Guide", "", ...lines, ""].join("\n");
const block = (...lines: readonly string[]): string[] => ["```sh", ...lines, "```"];

describe("the documentation's commands", () => {
  const stacks = ["dev", "external", "nginx"];
  const lists = Object.values(decisions).flatMap((page) => Object.values(page));

  test("have a decision for each, and there are no other decisions", () => {
    // Fails when a command of a page is added, changed or removed without updating the decisions.
    for (const stack of stacks) expect(runbooks(stack).length).toBeGreaterThan(0);
  });

  test("are run on the stacks of three scenarios", () => {
    for (const on of lists) expect(Object.keys(on)).not.toEqual([]);
    expect([...new Set(lists.flatMap((on) => Object.keys(on)))].sort()).toEqual(stacks);
  });

  test("are mostly run, apart from those that the lab does itself for a new cluster", () => {
    const commands = new Map<string, boolean>();
    for (const { page, line, commands: all } of stacks.flatMap(runbooks)) {
      if (page === "README.md") continue;
      for (const [i, { decision }] of all.entries()) {
        const id = `${page} ${line} ${i}`;
        commands.set(id, commands.get(id) === true || !("skipped" in decision));
      }
    }
    const skipped = [...commands.values()].filter((isRun) => !isRun);
    expect(commands.size).toBeGreaterThan(80);
    expect(skipped.length).toBeLessThan(commands.size / 10);
  });

  test("are only skipped with a reason", () => {
    for (const [, decision] of lists.flatMap((on) => Object.values(on).flat())) {
      if ("skipped" in decision) expect(decision.skipped).toMatch(/^\w+ .{10,}/);
    }
  });
});

describe("decisions", () => {
  const decideOn = (markdown: string, page: Decisions[string], stack = "dev"): readonly Runbook[] =>
    decide([["guide.md", shellBlocks(markdown)]], { "guide.md": page }, stack);
  const text = document(...block("one", "two"), "## More", ...block("three"));
  const two = {
    dev: [
      ["one", {}],
      ["two", {}],
    ],
  } as const;

  test("are assigned by heading, order and stack", () => {
    const page: Decisions[string] = {
      Guide: two,
      More: { dev: [["three", { fails: true }]], nginx: [["three", {}]] },
    };
    const command = (name: string, decision = {}): object => ({
      ...{ text: name, decision, definitions: [] },
    });
    const guide = { page: "guide.md", heading: "Guide", line: 4 };
    const more = { page: "guide.md", heading: "More", line: 9 };
    expect(decideOn(text, page)).toEqual([
      { ...guide, commands: [command("one"), command("two")] },
      { ...more, commands: [command("three", { fails: true })] },
    ]);
    expect(decideOn(text, page, "nginx")).toEqual([{ ...more, commands: [command("three")] }]);
  });

  test.each<[string, string, Decisions[string], RegExp]>([
    [
      "a new command at the end",
      document(...block("one", "two", "new")),
      { Guide: two },
      /guide.md, line 4, "Guide": no decision for\nnew\nthe next decision is for nothing/,
    ],
    [
      "a new command in the middle",
      document(...block("one", "new", "two")),
      { Guide: two },
      /no decision for\nnew\nthe next decision is for "two"/,
    ],
    ["a new heading", document("## New", ...block("one")), {}, /"New": no decision/],
    [
      "a decision for a removed command",
      text,
      {
        Guide: two,
        More: { dev: [["three", {}]] },
        Gone: { dev: [["four", { skipped: "for a reason" }]] },
      },
      /decisions without a command in guide.md:\n"Gone": four/,
    ],
  ])("do not accept %s", (_, markdown, page, message) => {
    expect(() => decideOn(markdown, page)).toThrow(message);
  });

  test("know the functions and variables of earlier commands that are run", () => {
    const define = ["f() {", "  ssh cp1 x", "}"];
    const markdown = document(...block("a=1", "a=2", ...define), "## More", ...block("f"));
    const page: Decisions[string] = {
      Guide: {
        dev: [
          ["a=1", {}],
          ["a=2", { skipped: "for a reason" }],
          ["f() {", {}],
        ],
      },
      More: { dev: [["f", {}]] },
    };
    const commands = decideOn(markdown, page).flatMap((one) => one.commands);
    expect(commands.map(({ definitions }) => definitions)).toEqual([
      [],
      ["a=1"],
      ["a=1"],
      ["a=1", define.join("\n")],
    ]);
  });
});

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

describe("a command on a stack of the lab", () => {
  const origin: Origin = {
    stack: "faults",
    from: "dev",
    network: ["198.18.0", "198.18.26"],
    ports: ["22", "26"],
  };
  const hosts = [
    { name: "cp1", address: "198.18.26.11" },
    { name: "cp2", address: "198.18.26.12" },
  ];
  /** The arguments of the lab's command line, one per line, for a command of the documentation. */
  const labFor = (command: string): string[] => {
    const script = onStack(command, origin, hosts);
    const node = "node() { printf '%s\\n' \"$@\"; }\n";
    const { stdout, stderr } = spawnSync("bash", ["-c", node + script], { encoding: "utf8" });
    expect(stderr).toBe("");
    return stdout.trimEnd().split("\n");
  };

  test.each([
    ["kubectl get nodes", ["kubectl", "--stack", "faults", "get", "nodes"]],
    ["pulumi stack output", ["pulumi", "--stack", "faults", "stack", "output"]],
    ["npm run status -- --stack prod", ["health", "--stack", "faults"]],
    ["npm run status -- --stack prod --json", ["health", "--stack", "faults", "--json"]],
    [
      "ssh admin@192.168.1.12 'curl 192.168.1.11 | wc'",
      ["ssh", "--stack", "faults", "cp2", "curl 198.18.26.11 | wc"],
    ],
    [
      'member=admin@192.168.1.11\nf() { ssh "$member" sudo "$@"; }\nf a',
      ["ssh", "--stack", "faults", "cp1", "sudo", "a"],
    ],
  ])("%s", (command, args) => {
    expect(labFor(command)).toEqual(["lab/start.mjs", ...args]);
  });

  test("must only log in to hosts of the stack", () => {
    expect(() => onStack("ssh admin@192.168.1.31 a", origin, hosts)).toThrow(
      "faults has no host admin@198.18.26.31",
    );
  });

  test("has the documentation's addresses in its output", () => {
    expect(asDocumented("https://198.18.26.10:6443", origin)).toBe("https://192.168.1.10:6443");
  });
});
