import * as pulumi from "@pulumi/pulumi";

import { supportedMinors, unknownMinor } from "../../../config/constants/versions";
import { beginRun, stateAfter } from "../../support/plans";
import { agent, stackFile } from "../../support/stackFile";

jest.unmock("../../../config/checks/versionWarnings");
jest.spyOn(pulumi.log, "warn").mockResolvedValue();

const fileWith = (kubernetes: object, more: object = {}) =>
  stackFile({}, { ...agent, kubernetes, ...more } as any);
const problems = (all: readonly { problem: string }[]) => all.map(({ problem }) => problem);

it("the plan names the end of life, and that is no change", async () => {
  const file = fileWith({ version: "1.30.14" });
  const { plan } = await beginRun(await stateAfter(file), file);
  expect(plan).toMatchObject({ actions: [], refusals: [] });
  expect(problems(plan.warnings)).toEqual([
    "Kubernetes 1.30 reached its end of life on 2025-07-15, and gets no security fixes",
  ]);
});

it("the plan names an untested pod network only before the cluster gets that minor version", async () => {
  const cilium = { network: { cni: { plugin: "cilium" } } };
  const [before, after] = ["1.36.8", "1.37.4"].map((version) => fileWith({ version }, cilium));
  const ofCilium = async (applied: object): Promise<string[]> => {
    const { plan } = await beginRun(await stateAfter(applied), after!);
    return problems(plan.warnings).filter((problem) => problem.includes("Cilium"));
  };
  expect(await ofCilium(before!)).toEqual([expect.stringMatching(/, and not with 1\.37$/)]);
  expect(await ofCilium(after!)).toEqual([]);
});

describe("the unknown minor version", () => {
  const unknown = fileWith({ version: `1.${unknownMinor}.0`, allowUnknownMinor: unknownMinor });

  it("is an upgrade whose plan says what is unchecked", async () => {
    const state = await stateAfter(fileWith({ version: `1.${supportedMinors.highest}.0` }));
    const { plan } = await beginRun(state, unknown);
    expect(plan.refusals).toEqual([]);
    expect(plan.actions.map(({ kind }) => kind)).toContain("upgrade");
    expect(problems(plan.warnings)).toEqual([expect.stringContaining("Unchecked are: ")]);
  });

  it("is refused if it skips a minor version", async () => {
    const state = await stateAfter(fileWith({ version: `1.${supportedMinors.highest - 1}.0` }));
    const { plan } = await beginRun(state, unknown);
    expect(problems(plan.refusals)).toEqual([
      expect.stringContaining("one minor version at a time"),
    ]);
  });
});
