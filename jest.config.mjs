/**
 * The tests that need no hosts. `scripts` runs the shell scripts with stubs in place of kubeadm, apt and others. `validation` lets
 * the real programs (kubeadm, etcd, HAProxy …) check the configuration that the product writes for them, and builds them first.
 * `engine` runs the packed package with the real Pulumi, against hosts that only pretend. Scenarios on real hosts: jest.e2e.config.mjs.
 */
export const common = {
  rootDir: import.meta.dirname,
  // Other folders contain caches and state, which Jest does not need to search.
  roots: ["<rootDir>/tests", "<rootDir>/lab/tests"],
  testEnvironment: "node",
  transform: {
    "\\.ts$": [
      "@swc/jest",
      { jsc: { parser: { syntax: "typescript" }, target: "es2022" }, module: { type: "commonjs" } },
    ],
  },
};

/** For the projects whose last tests CI leaves out on a slow machine. */
const timed = { ...common, testEnvironment: "<rootDir>/tests/support/timedEnvironment.mjs" };

export default {
  // By default Jest leaves one core free: on two cores, half of the machine.
  maxWorkers: "100%",
  projects: [
    {
      ...common,
      displayName: "unit",
      testEnvironment: "<rootDir>/tests/support/unitEnvironment.mjs",
      setupFiles: [
        "<rootDir>/tests/support/leanPulumi.ts",
        "<rootDir>/tests/support/asWithEngine.ts",
        "<rootDir>/tests/support/withoutVersionWarnings.ts",
      ],
      testMatch: [
        "<rootDir>/tests/{cli,components,config,docs,harness,library}/**/*.test.ts",
        "<rootDir>/lab/tests/**/*.test.ts",
      ],
    },
    {
      ...timed,
      displayName: "scripts",
      testMatch: ["<rootDir>/tests/scripts/**/*.test.ts"],
    },
    {
      ...timed,
      displayName: "validation",
      testMatch: ["<rootDir>/tests/validation/**/*.test.ts"],
    },
    {
      ...timed,
      displayName: "engine",
      testMatch: ["<rootDir>/tests/engine/**/*.test.ts"],
    },
  ],
};
