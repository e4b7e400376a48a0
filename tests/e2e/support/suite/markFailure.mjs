import { mkdirSync, writeFileSync } from "node:fs";

const folder = new URL("../../../../.lab/", import.meta.url);

/** A reporter for Jest: after a scenario with a failure, the next one gets new hosts (see suite.ts), and does not fail for the same reason. */
export default class {
  onTestResult(_, { numFailingTests, testExecError }) {
    if (numFailingTests === 0 && !testExecError) return;
    mkdirSync(folder, { recursive: true });
    writeFileSync(new URL("scenario-failed", folder), "");
  }
}
