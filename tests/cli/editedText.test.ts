import { hostname } from "node:os";

import { editedText, type Change } from "../../cli/shared/project/editedText";
import { isLockedByDeadRuns } from "../../cli/shared/project/pulumiUp";

const change = (path: string, value?: unknown): Change => ({ path: path.split("."), value });
const edit = (text: string, ...changes: Change[]) => editedText(text, "infra", changes);

const file = `# Ours.
config:
  infra:mode:   0755 # Stays as it is.
  workers:
    # The first.
    - gone: true
      name: w1 # In the cellar.
      ssh:
        hostKey: 'old'
    - { name: w2,   address: 10.0.0.2, gone: true }

  # The end.
encryptionsalt: v1
`;

it.each<[string, Change[], (text: string) => string]>([
  ["a value", [change("workers.w2.address", "10.0.0.9")], (t) => t.replace("0.2", "0.9")],
  ["a value in quotes", [change("workers.w1.ssh.hostKey", "a b")], (t) => t.replace("old", "a b")],
  [
    "a key after a block",
    [change("workers.w1.generation", 2)],
    (t) => t.replace("'old'", "$&\n      generation: 2"),
  ],
  [
    "a map in braces",
    [change("workers.w2.ssh.user", "no")],
    (t) => t.replace("true }", 'true, ssh: { user: "no" } }'),
  ],
  ["the key after a dash", [change("workers.w1.gone")], (t) => t.replace("gone: true\n      ", "")],
  ["the last key in braces", [change("workers.w2.gone")], (t) => t.replace(", gone: true", "")],
  [
    "the only key of a block",
    [change("workers.w1.ssh.hostKey")],
    (t) => t.replace(/\n +ssh:\n.*/, ""),
  ],
  ["an entry", [change("workers.w2")], (t) => t.replace(/ +- \{.*\n/, "")],
  ["a key with the project's name", [change("mode", 1)], (t) => t.replace("0755", "1")],
  ["a key that is not there", [change("workers.w2.ssh.port")], (t) => t],
  [
    "a section",
    [change("restore", { from: "a" })],
    (t) => t.replace("true }", "$&\n  restore: { from: a }"),
  ],
  [
    "a section that comes and goes",
    [change("restore", { from: "a" }), change("restore")],
    (t) => t,
  ],
])("changes %s, and no other character", (_, changes, expected) => {
  expect(edit(file, ...changes)).toBe(expected(file));
  const windows = (text: string) => text.replaceAll("\n", "\r\n");
  expect(edit(windows(file), ...changes)).toBe(windows(expected(file)));
});

it("adds a section to a file without a last line break, and to JSON", () => {
  expect(edit("config:\n  a: 1", change("b", true))).toBe("config:\n  a: 1\n  b: true");
  expect(edit('{"config": {"a": 1}}', change("b", "x, y"))).toBe('{"config": {"a": 1, b: "x, y"}}');
});

it.each([
  ["would change another host too", "workers.w1.ssh.user"],
  ["lies behind an alias", "workers.w2.ssh.user"],
])("refuses a change that %s", (_, path) => {
  const text =
    "config:\n  workers:\n  - { name: w1, ssh: &s { user: a } }\n  - { name: w2, ssh: *s }\n";
  expect(edit(text, change(path, "b"))).toBeUndefined();
});

describe("a lock of Pulumi's", () => {
  const lock = (host: string, id: number) =>
    `  file://x.json: created by ada@${host} (pid ${id}) at 2027\n`;
  const ended = 2 ** 22 + 1;

  it.each([
    [lock(hostname(), ended), true],
    [lock(hostname(), process.pid), false],
    [lock("elsewhere", ended), false],
    [lock(hostname(), ended) + lock("elsewhere", ended), false],
    ["error: update failed", false],
  ])("is only lifted if its process has ended on this machine: %#", (stderr, isDead) => {
    expect(isLockedByDeadRuns(stderr)).toBe(isDead);
  });
});
