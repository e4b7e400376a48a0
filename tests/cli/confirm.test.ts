// The question of the commands that disturb a cluster. tests/cli/upgrade/upgrade.test.ts has that of `upgrade`.
import { openCluster } from "../../cli/commands/convert/cluster";
import { createProgram } from "../../cli/program";
import { StackHosts } from "../../cli/shared/hosts/stackHosts";
import { readStack } from "../../cli/shared/project/stack";
import { specOf } from "../support/spec";
import { stackFile } from "../support/stackFile";
import { fakeTerminal } from "../support/terminal";

jest.mock("../../cli/shared/project/stack");
jest.mock("../../cli/shared/hosts/stackHosts", () => ({
  ...jest.requireActual("../../cli/shared/hosts/stackHosts"),
  StackHosts: jest.fn(),
}));
jest.mock("../../cli/commands/convert/cluster");
jest.mock("../../cli/commands/drill/client");
jest.mock("../../cli/commands/release/halfDoneChanges");
jest.mock("../../cli/commands/release/hosts");
jest.mock("../../cli/commands/release/release");

const begun = "the work has begun";
const begin = () => Promise.reject(new Error(begun));
const declined = "not confirmed; nothing was changed";
const refused = "there is no terminal to ask on; nothing was changed\n  fix: add --yes";

beforeEach(() => {
  const spec = { ...specOf(stackFile()), name: "prod" };
  const empty = async () => "";
  const stack = { settings: { spec }, state: empty, exportState: empty, kubeconfig: empty };
  jest.mocked(readStack).mockResolvedValue(stack as any);
  jest.mocked(StackHosts).mockImplementation(() => ({ lock: begin, run: begin }) as any);
  const onFirst = () => async (step: string) => (step === "read-layout" ? "begun cp1" : begin());
  jest.mocked(openCluster).mockResolvedValue({ lock: empty, onFirst } as any);
  jest.spyOn(process.stdout, "write").mockReturnValue(true);
});
afterEach(() => jest.restoreAllMocks());

/** @returns what the command has asked, and how it has ended. */
async function run(line: string, typed?: string) {
  const asked = fakeTerminal(typed);
  const words = line.split(" ");
  const program = createProgram(words.slice(0, 1));
  const end = await program.parseAsync(words, { from: "user" }).catch(({ message }) => message);
  return { asked: asked(), end };
}

const prod = "prod, https://192.168.1.11:6443";

describe.each([
  ["maintenance", prod, "restarts or reboots w1, w2, cp1, cp2, cp3"],
  ["maintenance --reboot always w2", prod, "This drains, updates and reboots w2, one"],
  ["restart-pods", prod, "This restarts the pods"],
  ["etcd defragment", prod, "Each etcd member stops answering"],
  ["drill api-server", prod, "This drill kills an API server. Go on?"],
  ["release", prod, "Release this cluster?"],
  ["convert admin@cp1", "the cluster of admin@cp1", "Finish cp1?"],
])("%s", (line, cluster, question) => {
  it("names the cluster and asks in a terminal", async () => {
    const { asked, end } = await run(line, "n\n");
    expect(asked.split("\n")).toEqual([`cluster: ${cluster}`, expect.stringContaining(question)]);
    expect(end).toBe(declined);
    expect((await run(line, "y\n")).end).toBe(begun);
  });

  it.each([["n\n"], [undefined]])("does not ask with --yes (typed: %j)", async (typed) => {
    expect(await run(`${line} --yes`, typed)).toEqual({ asked: "", end: begun });
  });

  it("changes nothing without a terminal", async () => {
    expect(await run(line)).toEqual({ asked: "", end: refused });
  });
});

it.each([
  ["Yes\n", begun],
  ["\n", declined],
  ["yesterday\n", declined],
  ["", declined],
])("after the answer %j: %s", async (typed, end) => {
  expect((await run("restart-pods", typed)).end).toBe(end);
});

it.each(["maintenance --dry-run", "etcd members"])("%s does not ask", async (line) => {
  expect(await run(line, "n\n")).toEqual({ asked: "", end: begun });
});

it("a mistyped host is refused before the question", async () => {
  expect(await run("maintenance w9", "y\n")).toEqual({
    asked: "",
    end: expect.stringContaining("not in the stack file, or in maintenance there: w9"),
  });
});
