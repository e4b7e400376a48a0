// These warnings depend on today's date and on upstream's releases, and most tests have a version that gets one. The tests about them call
// `jest.unmock`.
jest.mock("../../config/checks/versionWarnings", () => ({
  versionWarnings: () => [],
  podNetworkWarnings: () => [],
}));
