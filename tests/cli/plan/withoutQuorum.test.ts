import { answersFor } from "../../../cli/commands/plan/live";
import { askAboutRestore } from "../../../cli/commands/plan/restore";
import { previewTurns } from "../../../cli/shared/turns/nodeTurns";
import { Failure } from "../../../config/common/failure";

jest.mock("../../../cli/commands/plan/restore");
jest.mock("../../../cli/shared/gaps/ofPlan", () => ({ gapsOf: () => Promise.resolve() }));
jest.mock("../../../cli/shared/hosts/stackHosts");
jest.mock("../../../cli/shared/project/stack", () => ({
  readStack: () => Promise.resolve({ settings: {} }),
}));
jest.mock("../../../cli/shared/turns/nodeTurns");

const rollout = { turns: [], leaving: [], lost: ["cp2", "cp3"], joining: [], rules: {} };

beforeEach(() => {
  jest.mocked(previewTurns).mockRejectedValue(new Failure("the API does not answer"));
});

it("the plan of a restore without quorum names the missing directories, although no API answers", async () => {
  const directories = { missing: [{ claim: "shop/data", node: "w1" }], unchecked: [] };
  const restore = { unchecked: "etcd has no quorum", directories };
  jest.mocked(askAboutRestore).mockResolvedValue(restore);
  expect(await answersFor({ rollout, restore: { host: "cp1" } }, {})).toEqual({ restore });
});

it("any other plan fails without the API", async () => {
  await expect(answersFor({ rollout }, {})).rejects.toThrow("the API does not answer");
});
