import { AsyncLocalStorage } from "node:async_hooks";

import { TestEnvironment } from "jest-environment-node";

// Jest creates an AsyncLocalStorage for each test file, and never disables it. Node.js 22 visits all enabled ones for every promise, so
// Pulumi's programs, which create very many promises, would get slower with each file that the process has run before.
const enabled = new Set();
const { run } = AsyncLocalStorage.prototype;
AsyncLocalStorage.prototype.run = function (...args) {
  enabled.add(this);
  return run.apply(this, args);
};

export default class UnitEnvironment extends TestEnvironment {
  async teardown() {
    for (const storage of enabled) storage.disable();
    enabled.clear();
    await super.teardown();
  }
}
