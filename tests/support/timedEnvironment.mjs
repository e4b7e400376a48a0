import { TestEnvironment } from "jest-environment-node";

/** When the last test may begin, in milliseconds since 1970. tests/runner/jest.ts sets it. */
const lastStart = Number(process.env.KUBEADM_HA_LAST_START ?? Infinity);

/** Skips the tests that would begin too late, and the `beforeAll` of their groups. A group that has begun still cleans up. */
export default class TimedEnvironment extends TestEnvironment {
  handleTestEvent(event) {
    if (Date.now() < lastStart) return;
    if (event.name === "run_describe_start") event.describeBlock.mode = "skip";
    if (event.name === "test_start") event.test.mode = "skip";
  }
}
