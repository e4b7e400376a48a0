/** The packages that exist only as ES modules. Node.js can `require` them, but Jest only with an experimental option, so it compiles them. */
const esModules = "(commander|fast-check)";

/**
 * The tests that need no hosts. The scenarios on the lab's hosts are configured in jest.e2e.config.mjs.
 *
 * - `unit` needs no root, and besides Node.js only bash, coreutils, grep, sed, gzip, tar, git, OpenSSL and OpenSSH's client.
 * - `tools` has the unit tests that need another program, such as shellcheck, jq, awk or Helm. Their files end with `.tools.test.ts`.
 * - `scripts` runs the shell scripts with stubs in place of kubeadm, apt and others.
 * - `validation` builds the real programs (kubeadm, etcd, HAProxy …), and lets them check the configuration that the product writes.
 * - `traefik` does the same with Traefik, which takes long to build.
 * - `engine` runs the packed package with the real Pulumi, against hosts that only pretend.
 */
export const common = {
  rootDir: import.meta.dirname,
  // Other folders contain caches and state, which Jest does not need to search.
  roots: ["<rootDir>/tests", "<rootDir>/lab/tests"],
  testEnvironment: "node",
  transform: {
    [String.raw`\.ts$|/node_modules/${esModules}/.*\.js$`]: [
      "@swc/jest",
      { jsc: { parser: { syntax: "typescript" }, target: "esnext" }, module: { type: "commonjs" } },
    ],
  },
  transformIgnorePatterns: [`/node_modules/(?!${esModules}/)`],
};

/** For the projects whose last tests CI leaves out on a slow machine. */
const timed = { ...common, testEnvironment: "<rootDir>/tests/support/timedEnvironment.mjs" };

const sourceDirectories = ["cli", "components", "config", "library"];

/** Returns a project of the unit tests whose file names have this ending. */
function unitTests(ending) {
  return {
    ...common,
    setupFiles: [
      "<rootDir>/tests/support/leanPulumi.ts",
      "<rootDir>/tests/support/asWithEngine.ts",
      "<rootDir>/tests/support/withoutVersionWarnings.ts",
    ],
    testMatch: [
      `<rootDir>/tests/{cli,components,config,docs,harness,library}/**/*${ending}`,
      `<rootDir>/lab/tests/**/*${ending}`,
    ],
  };
}

export default {
  // By default Jest leaves one core free: on two cores, half of the machine.
  maxWorkers: "100%",
  // These settings are for `npm run test:coverage`. The report is below .lab/, which Git, ESLint and Prettier ignore.
  coverageDirectory: "<rootDir>/.lab/coverage",
  collectCoverageFrom: sourceDirectories.map((directory) => `${directory}/**/*.ts`),
  coverageReporters: ["text-summary", "html"],
  projects: [
    {
      ...unitTests(".test.ts"),
      displayName: "unit",
      testPathIgnorePatterns: [String.raw`\.tools\.test\.ts$`],
      // The coverage only counts a file that no test loads if that file is below a root.
      roots: [...common.roots, ...sourceDirectories.map((directory) => `<rootDir>/${directory}`)],
    },
    { ...unitTests(".tools.test.ts"), displayName: "tools" },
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
      displayName: "traefik",
      testMatch: ["<rootDir>/tests/traefik/**/*.test.ts"],
    },
    {
      ...timed,
      displayName: "engine",
      testMatch: ["<rootDir>/tests/engine/**/*.test.ts"],
    },
  ],
};
