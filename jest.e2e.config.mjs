import { common } from "./jest.config.mjs";

/** Scenarios on the lab's hosts: one after the other, because they share the hosts and the machine. tests/runner starts each, and removes the hosts. */
export default {
  ...common,
  testMatch: ["<rootDir>/tests/e2e/**/*.e2e.ts"],
  maxWorkers: 1,
  reporters: [
    "default",
    "<rootDir>/tests/e2e/support/suite/markFailure.mjs",
    "<rootDir>/tests/e2e/support/suite/printFailure.mjs",
  ],
  // Scenarios have their own time limits; this one applies to everything else.
  testTimeout: 30 * 60 * 1000,
  verbose: true,
  // A program that a failed scenario has left running would keep Jest from ending.
  forceExit: true,
};
