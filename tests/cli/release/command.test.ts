// A release cannot be undone, so the command checks everything again after it has got the lock. These tests cover that order.
import { createCommand } from "../../../cli/commands/release/command";
import { hostsToRelease } from "../../../cli/commands/release/hosts";
import { unfinished } from "../../../cli/commands/release/texts";
import { StackHosts } from "../../../cli/shared/hosts/stackHosts";
import { readStack } from "../../../cli/shared/project/stack";
import { Failure } from "../../../config/common/failure";
import { hostEntriesOf } from "../../../config/facts/topology";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";
import { fakeTerminal } from "../../support/terminal";

jest.mock("../../../cli/shared/project/stack");
jest.mock("../../../cli/shared/hosts/stackHosts", () => ({
  ...jest.requireActual("../../../cli/shared/hosts/stackHosts"),
  StackHosts: jest.fn(),
}));
jest.mock("../../../cli/commands/release/halfDoneChanges");
jest.mock("../../../cli/commands/release/hosts", () => ({
  ...jest.requireActual("../../../cli/commands/release/hosts"),
  hostsToRelease: jest.fn(),
}));

const spec = { ...specOf(stackFile({ controlPlanes: 1, workers: 1 })), name: "prod" };
const checks = ["check", "check-cluster"];

afterEach(() => jest.restoreAllMocks());

/**
 * Runs the command, and answers its question with yes.
 *
 * @param afterLock an action that fails on the hosts once the command has the lock, or `pulumi` for a run that has begun by then.
 */
async function release(afterLock?: string) {
  const actions: string[] = [];
  const happens = (event: string): boolean => event === afterLock && actions.includes("lock");
  const hosts = {
    lock: async () => actions.push("lock"),
    async run(host: string, _step: string, { ACTION }: { ACTION: string }) {
      if (actions.at(-1) !== ACTION) actions.push(ACTION);
      if (happens(ACTION)) throw new Failure("no answer", { host });
      return "";
    },
  };
  jest.mocked(StackHosts).mockImplementation(() => hosts as any);
  jest.mocked(hostsToRelease).mockReturnValue({ clusterId: "c1", entries: hostEntriesOf(spec) });
  jest.mocked(readStack).mockResolvedValue({
    name: "prod",
    settings: { spec },
    state: async () => ({ component: "cluster", resources: [] }),
    exportState: async () =>
      JSON.stringify({ deployment: { pending_operations: happens("pulumi") ? [{}] : [] } }),
  } as any);
  const standardError = fakeTerminal("y\n");
  let printed = "";
  jest.spyOn(process.stdout, "write").mockImplementation((text) => !!(printed += text));
  const otherListeners = process.listeners("exit");

  const error = await createCommand()
    .parseAsync([], { from: "user" })
    .then(
      () => "",
      ({ message }) => message,
    );
  // The command's own listeners run as if the process ended now.
  for (const listener of process
    .listeners("exit")
    .filter((added) => !otherListeners.includes(added))) {
    process.off("exit", listener);
    listener(0);
  }
  return { actions, error, printed, isReminded: standardError().includes(unfinished) };
}

it("checks before the question and again under the lock, and then says what to do with the stack", async () => {
  expect(await release()).toEqual({
    actions: [
      ...checks,
      "lock",
      ...checks,
      "hold",
      "mark",
      "clean-cluster",
      "clean-etcd",
      "clean-host",
    ],
    error: "",
    printed: expect.stringContaining("pulumi destroy"),
    isReminded: false,
  });
});

it.each([
  ["pulumi", "a run of Pulumi is under way", []],
  ["check", "Nothing was changed.", ["check"]],
  ["check-cluster", "Nothing was changed.", checks],
])(
  "changes nothing if `%s` has come to stand in the way during the question",
  async (event, refusal, lastActions) => {
    expect(await release(event)).toMatchObject({
      actions: [...checks, "lock", ...lastActions],
      error: expect.stringContaining(refusal),
      isReminded: false,
    });
  },
);

it("after a failure halfway, says that the release is unfinished, and does not advise to destroy the stack", async () => {
  const { actions, printed, isReminded } = await release("mark");
  expect({ lastAction: actions.at(-1), isReminded }).toEqual({
    lastAction: "mark",
    isReminded: true,
  });
  expect(printed).not.toContain("pulumi destroy");
});
