import { common } from "./jest.config.mjs";

/** Scenarios on the lab's hosts: one after the other, because they share the hosts and the machine. */
export default {
  ...common,
  testMatch: ["<rootDir>/tests/e2e/**/*.e2e.ts"],
  maxWorkers: 1,
  testSequencer: "<rootDir>/tests/e2e/support/suite/sequence.mjs",
  globalTeardown: "<rootDir>/tests/e2e/support/suite/removeHosts.ts",
  reporters: ["default", "<rootDir>/tests/e2e/support/suite/markFailure.mjs"],
  // Scenarios have their own time limits; this one applies to everything else.
  testTimeout: 30 * 60 * 1000,
  verbose: true,
  // A program that a failed scenario has left running would keep Jest from ending.
  forceExit: true,
};
