import * as pulumi from "@pulumi/pulumi";

import { withSshBefore } from "../../../components/engine/sshHook";
import { textOverSsh } from "../../../components/ssh/runOverSsh";
import { Failure } from "../../../config/common/failure";
import type { State } from "../../support/plans";
import { up } from "../../support/runs";
import { agent, stackFile } from "../../support/stackFile";

jest.mock("../../../components/engine/sshHook");
jest.mock("../../../components/ssh/runOverSsh");
jest.mock("../../../components/engine/firstContact", () => ({
  ...jest.requireActual("../../../components/engine/firstContact"),
  untilItAnswers: async () => undefined,
}));

const file = stackFile({ workers: 2 }, { ...agent, localStorage: { enabled: true } });
const restoring = { ...file, restore: { from: "member", host: "cp1", reason: "shop deleted" } };

/** @returns the state after the run, and the work of its hook. */
async function run(before: State, wanted: object) {
  jest.mocked(withSshBefore).mockClear();
  const { state } = await up(before, wanted);
  const calls = jest.mocked(withSshBefore).mock.calls;
  return { state, work: calls.find(([name]) => name.startsWith("missing-volumes"))?.[2] };
}

function volumeOn(node: string): object {
  const required = { nodeSelectorTerms: [{ matchExpressions: [{ values: [node] }] }] };
  const spec = { local: { path: `/v/pvc-1_shop_data-${node}` }, nodeAffinity: { required } };
  return { spec, status: { phase: "Bound" } };
}

it("only the run of a restore warns of claims without directories, and no silent host fails it", async () => {
  const warn = jest.spyOn(pulumi.log, "warn").mockResolvedValue();
  const created = await run({}, file);
  const restored = await run(created.state, restoring);
  expect([created.work, (await run(restored.state, restoring)).work]).toEqual([
    undefined,
    undefined,
  ]);

  async function warningsFor(answers: Record<string, object>): Promise<string[]> {
    warn.mockClear();
    jest.mocked(textOverSsh).mockImplementation(async (_, host) => {
      if (!(host in answers)) throw new Failure("no route to host");
      return JSON.stringify(answers[host]);
    });
    await restored.work!({ arguments: () => [], userOf: () => "root" });
    return warn.mock.calls.map(([text]) => text);
  }
  const cp1 = { items: ["w1", "w2"].map(volumeOn) };
  expect(await warningsFor({ cp1, w1: { copies: [], disk: { isMissing: false } } })).toEqual([
    expect.stringMatching(/without their directories.*: shop\/data-w1 on w1\n {2}fix: /),
    "not checked: the volumes on w2, which does not answer",
  ]);
  expect(await warningsFor({})).toEqual([expect.stringMatching(/^not checked: .*volumes list/)]);
});
