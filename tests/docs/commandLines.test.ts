import { readFileSync } from "node:fs";
import { join } from "node:path";

import { CommanderError } from "commander";

import { commandNames, createProgram } from "../../cli/program";
import { commandsIn } from "../../cli/shared/terminal/commandLine";
import { pages } from "../support/pages";
import { root } from "../support/stackFiles";

// The changelog may name what is gone. tests/cli/examples.test.ts checks commands.md, which is made of the commands' help.
const checked = pages.filter(
  (page) => !["CHANGELOG.md", "docs/reference/commands.md"].includes(page),
);

/** The arguments of a call end where the shell's syntax goes on. */
const call = /(?:^|npx |npm run (?:--silent )?)kubeadm-ha (?:-- )?([^|<>&;)\n]+)/gm;

/** The arguments of each call of kubeadm-ha in a page: in its blocks of commands, and between backticks. */
function callsIn(markdown: string): { readonly line: string; readonly mayBeName: boolean }[] {
  const block = /^ *```(\w*)\n([^]*?)^ *```$/gm;
  const scripts = [...markdown.matchAll(block)]
    .filter(([, language]) => language === "sh")
    .map(([, , text]) => text.replace(/\\\n/g, "").replace(/^ +/gm, ""));
  const quotes = [...markdown.replace(block, "").matchAll(/`([^`]+)`/g)].map(([, text]) =>
    text.replace(/\n */g, " "),
  );
  const found = (texts: string[], isQuote: boolean) =>
    texts
      .flatMap((text) => [...text.matchAll(call)])
      // With `npx` or `npm run`, a quote is there to be typed.
      .map(([whole, line]) => ({
        line: line.trim(),
        mayBeName: isQuote && !whole.startsWith("np"),
      }))
      .filter(({ line }) => line !== "--");
  return [...found(scripts, false), ...found(quotes, true)];
}

/** Parses a command line, and does not run the command. @returns the parser's complaint, if it has one. */
function complaintAbout(line: string, mayBeName = false): string | undefined {
  const words = (line.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? []).map((word) =>
    // The script in production.md loops over the faults.
    word === '"$fault"' ? "api-server" : word.replace(/["']/g, ""),
  );
  const program = createProgram(commandNames.includes(words[0]) ? [words[0]] : commandNames);
  const ignore = (): void => undefined;
  for (const command of commandsIn(program)) {
    command.configureOutput({ writeOut: ignore, writeErr: ignore });
    if (command.commands.length === 0) command.action(ignore);
  }
  try {
    program.parse(words, { from: "user" });
    return undefined;
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    // A sentence may name a command without what it requires.
    const isOnlyNamed =
      mayBeName && words.length === 1 && error.code.startsWith("commander.missing");
    return error.exitCode === 0 || isOnlyNamed ? undefined : error.message;
  }
}

it("the command accepts every call of kubeadm-ha in the pages", () => {
  const calls = checked.flatMap((page) =>
    callsIn(readFileSync(join(root, page), "utf8")).map((one) => ({ page, ...one })),
  );
  // A pattern that matches nothing would check nothing.
  expect(new Set(calls.map(({ mayBeName }) => mayBeName))).toEqual(new Set([true, false]));
  const complaints = calls.flatMap(({ page, line, mayBeName }) => {
    const complaint = complaintAbout(line, mayBeName);
    return complaint === undefined ? [] : [`${page}: kubeadm-ha ${line}: ${complaint}`];
  });
  expect(complaints).toEqual([]);
});

it.each([
  ["Run `kubeadm-ha stats`.", "unknown command"],
  ["Run `npx kubeadm-ha\n  status --wiat 1m`.", "unknown option"],
  ["```sh\nnpx kubeadm-ha backup \\\n  restore | cat\n```", "Allowed choices"],
  ["Run `npx kubeadm-ha monitoring` again.", "required option"],
  ["  ```sh\n  npm run --silent kubeadm-ha -- monitoring\n  ```", "required option"],
])("a wrong call is noticed: %j", (page, complaint) => {
  expect(callsIn(page).map(({ line, mayBeName }) => complaintAbout(line, mayBeName))).toEqual([
    expect.stringContaining(complaint),
  ]);
});
