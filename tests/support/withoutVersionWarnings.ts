// These warnings depend on today's date, and most tests have a version that will get one. The tests about them call `jest.unmock`.
jest.mock("../../config/checks/versionWarnings", () => ({
  ...jest.requireActual("../../config/checks/versionWarnings"),
  versionWarnings: () => [],
}));
