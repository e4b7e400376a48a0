import { refuseWithHint } from "../../cli/hints";
import { insertOptions, splitLeadingOptions } from "../../cli/leadingOptions";
import { commandNames, createProgram } from "../../cli/program";

const program = createProgram();

it("the help has every command in a group", () => {
  expect(program.helpInformation()).toContain("Set up a cluster:\n  init ");
  expect(program.helpInformation()).not.toContain("Commands:");
});

it.each([
  ["up --yes", "pulumi up"],
  ["destroy", "pulumi destroy"],
  ["help recover", "kubeadm-ha restore"],
  ["backup restore latest", "kubeadm-ha restore"],
  ["node add", "nodes.md"],
  ["delete node w1", "nodes.md"],
])("`%s` leads to %s", (line, way) => {
  expect(() => refuseWithHint(line.split(" "))).toThrow(way);
});

it("no hint hides a command", () => {
  for (const name of commandNames) expect(() => refuseWithHint([name])).not.toThrow();
});

it.each([
  ["--stack prod status --json", "status --stack prod --json"],
  ["-s status --cluster=a ssh w1 ls -s", "ssh -s status --cluster=a w1 ls -s"],
  ["--stack=prod bundle check usb", "bundle check --stack=prod usb"],
  ["--stack prod stauts", "stauts"],
])("reads `%s` as `%s`", (line, meant) => {
  const { options, rest } = splitLeadingOptions(line.split(" "));
  expect(insertOptions(program, rest, options).join(" ")).toBe(meant);
});
