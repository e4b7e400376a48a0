// Texts from the cluster, from hosts and from hooks stay text in a terminal and in Markdown.
import { report } from "../../cli/commands/status/report";
import { waitForHealth } from "../../cli/shared/health/waitForHealth";
import { readStack } from "../../cli/shared/project/stack";
import { note, print } from "../../cli/shared/terminal/print";
import { previewLines, withMayInterrupt } from "../../cli/shared/turns/preview";
import { markdownList, planMarkdown } from "../../components/plan/text";
import { ObservedCluster } from "../support/observedCluster";
import { stackFile } from "../support/stackFile";
import { fakeTerminal } from "../support/terminal";

jest.mock("../../cli/shared/project/stack");
jest.mock("../../cli/shared/hosts/stackHosts");
jest.mock("../../cli/shared/health/waitForHealth");
jest.mock("../../cli/shared/health/goneHosts");

let printed: string;
beforeEach(() => {
  printed = "";
  jest.spyOn(process.stdout, "write").mockImplementation((text) => !!(printed += text));
});
afterEach(() => jest.restoreAllMocks());

const foreign = "größe\x1b[2J\r\u009b\u202e\x07";
const shown = String.raw`größe\x1b[2J\x0d\u009b\u202e\x07`;

it("both outputs show control characters as escapes, and keep tabs and lines", () => {
  const noted = fakeTerminal();
  print(`${foreign}\tone\r\ntwo`);
  note(foreign);
  expect(printed).toBe(`${shown}\tone\ntwo\n`);
  expect(noted()).toBe(`${shown}\n`);
});

it("JSON keeps its value", () => {
  const value = { name: `${foreign}\\\x7f\u2028\r\n` };
  print(JSON.stringify(value, undefined, 2));
  expect(JSON.parse(printed)).toEqual(value);
  expect(printed).not.toMatch(/(?!\n)\p{Cc}/u);
});

it("`status` shows the control characters of a problem as escapes", async () => {
  const problems = [{ name: "NodeNotReady", text: foreign }];
  const status = { ...new ObservedCluster(stackFile()).status(), problems };
  jest.mocked(readStack).mockResolvedValue({} as any);
  jest.mocked(waitForHealth).mockResolvedValue(status as any);
  expect((await report({}, Promise.resolve({} as any), 0)).text).toContain(shown);
});

it("a name begins no line of a preview", () => {
  const volume = { claim: "a/b\nfix: c", volume: "pv", nodes: ["w1"], effect: "lost" } as const;
  expect(previewLines({ turns: [], volumes: [volume], unfinished: [] }, withMayInterrupt)).toEqual([
    "the claim a/b fix: c loses its data: its volume pv is only on w1",
  ]);
});

describe("Markdown", () => {
  it.each([
    ["a\n/close", "a /close"],
    ["`a\n/close\n`", "`a /close `"],
    ["a\r/close", "a\\\\x0d/close"],
    ["@team, _@team", "@&#8203;team, \\_@&#8203;team"],
    ["a` @team", "a\\` @&#8203;team"],
    ["`a``@team`", "\\`a\\`\\`@&#8203;team\\`"],
    ["```\n~~~", "\\`\\`\\` \\~\\~\\~"],
    ["http://a.test/`b @team`<i>", "http://a.test/\\`b @&#8203;team\\`&lt;i\\>"],
    ["run `ssh @a <b>` (`c_d`) as ada@laptop", "run `ssh @a <b>` (`c_d`) as ada@laptop"],
  ])("has %j as %j", (text, markdown) => {
    expect(markdownList([text])).toBe(`- ${markdown}`);
  });

  it("keeps a warning and its fix in their items", () => {
    const warnings = [{ problem: "a\n/close", fix: "b\n\n@team" }];
    const plan = { cluster: "prod", actions: [], needsApproval: [], refusals: [], warnings };
    expect(planMarkdown(plan)).toMatch(/\n- a \/close\n {2}- Fix: b @&#8203;team$/);
  });
});
