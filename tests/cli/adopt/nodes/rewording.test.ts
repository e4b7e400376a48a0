// jest is used as a global, because only then its mocks are moved above the imports.
import { dropRefusedSettings } from "../../../../cli/commands/adopt/nodes/refused";

jest.mock("../../../../config/checks/rules/fragments", () => {
  const real = jest.requireActual("../../../../config/checks/rules/fragments");
  const containerdProblems = (settings: object) =>
    real
      .containerdProblems(settings)
      .map((problem: object) => ({ ...problem, message: "other words" }));
  return { ...real, containerdProblems };
});

it("a key that only containerd knows is accepted, whatever the words of its problem are", () => {
  const leaves = [{ keys: ["brand_new"], value: true }];
  expect(dropRefusedSettings("containerd.settings", { leaves, remarks: [] }, "1.34.1")).toEqual({
    leaves,
    remarks: [],
    unknown: ["containerd.settings.brand_new"],
  });
});
