import jest from "eslint-plugin-jest";
import tseslint from "typescript-eslint";

import { floors } from "./tools/eslint/floors.mjs";

/** The folders of each parent, from the lowest floor to the highest. A folder only imports from lower floors. */
const floorsOf = {
  components: [
    "text",
    "network",
    "steps",
    "state",
    "programs",
    "ssh",
    "engine",
    "lock",
    "render",
    "plan",
    "resources",
  ],
  "components/render": ["keys", "turns", "kubernetes"],
  "components/resources": ["pki", "hosts", "etcd", "kubernetes", "addons", "run"],
  config: [
    "constants",
    "common",
    "schema",
    "facts",
    "sources",
    "presets",
    "addons",
    "checks",
    "settings",
    "charts",
  ],
  cli: ["shared", "commands"],
  "cli/shared": ["terminal", "project", "secrets", "hosts", "downloads", "setup", "health"],
  // Only the folders on which commands build are listed.
  "cli/commands": ["adopt", "plan", "recovery"],
};

const tests = ["tests/**", "lab/tests/**"];

const unboundedYaml = [
  "ImportDeclaration[source.value=/^(js-)?yaml$/] > :not(ImportSpecifier, Literal)",
  "ImportDeclaration[source.value=/^(js-)?yaml$/] > [imported.name=/^(load|loadAll|parse)$/]",
  "MemberExpression[property.name=/^toJS(ON)?$/]",
].map((selector) => ({
  selector,
  message:
    "Read YAML with config/common/yaml.ts or config/common/yamlDocument.ts, which bound aliases.",
}));

const handWrittenFix = {
  selector:
    "NewExpression:matches([callee.name=Failure], [callee.property.name=RunError]) :matches(Literal[value=/ fix: /], TemplateElement[value.raw=/ fix: /])",
  message: "Give the fix as an argument of Failure or runError, which format it.",
};

const packedLiteral = {
  selector: "SpreadElement > :matches(ObjectExpression, ArrayExpression)",
  message: "Write the literal's elements in place. Spreading it only packs them into fewer lines.",
};

/** What the layers of docs/develop/architecture.md must not import. */
const forbidden = {
  lab: {
    group: ["**/lab/**", "**/tests/**"],
    message: "The product knows neither the lab nor the tests.",
  },
  commands: {
    group: ["@pulumi/command"],
    allowTypeImports: true,
    message: "Only components/engine creates remote.Command and remote.CopyToRemote.",
  },
  pulumi: {
    group: ["@pulumi/*", "**/engine/*"],
    message:
      "The state's model, steps, renderers and the plan are pure: they know nothing of Pulumi.",
  },
  clusterConfig: {
    group: ["**/config/clusterConfig"],
    allowTypeImports: true,
    message: "That file loads Pulumi.",
  },
  components: {
    group: ["**/components/**", "@pulumi/command", "@pulumi/tls", "@pulumi/random"],
    message: "config knows the stack file and nothing else.",
  },
};

/** A folder of the product. If several of these match a file, only the last one applies. */
function layer(files, ...patterns) {
  return {
    files,
    rules: { "no-restricted-imports": ["error", { patterns: [forbidden.lab, ...patterns] }] },
  };
}

export default tseslint.config(
  { ignores: ["node_modules/", ".lab/", "lab/toolchain/**/*.js", "bin/", "dist/"] },
  ...tseslint.configs.recommended,
  {
    files: ["**/*.ts"],
    // The types of the examples' providers are not installed here.
    ignores: [...tests, "examples/**"],
    extends: tseslint.configs.recommendedTypeCheckedOnly,
    languageOptions: { parserOptions: { project: "./tsconfig.check.json" } },
    rules: {
      "@typescript-eslint/restrict-template-expressions": ["error", { allowNumber: true }],
      "@typescript-eslint/switch-exhaustiveness-check": "error",
      "@typescript-eslint/no-non-null-assertion": "error",
      "@typescript-eslint/explicit-module-boundary-types": "error",
    },
  },
  {
    files: tests.map((folder) => `${folder}/*.ts`),
    plugins: { jest },
    rules: {
      "@typescript-eslint/no-explicit-any": "off",
      "jest/no-disabled-tests": "error",
      "jest/no-focused-tests": "error",
      "jest/valid-expect": "error",
      "no-restricted-syntax": [
        "error",
        {
          selector:
            "ExpressionStatement > CallExpression[callee.object.name='fc'][callee.property.name='assert']",
          message: "Await fc.assert, or the test passes before its property has been checked.",
        },
      ],
    },
  },
  {
    // Not for scenarios, whose helpers throw when a cluster is not as it should be.
    files: ["**/*.test.ts"],
    rules: {
      "jest/expect-expect": [
        "error",
        { assertFunctionNames: ["expect*", "**.expect*", "fc.assert"] },
      ],
    },
  },
  layer(["index.ts", "{cli,components,library,tools}/**/*.ts"], forbidden.commands),
  // The terminal image is recorded on the lab's cluster, and the table of what is tested is written from the list of scenarios.
  {
    files: ["tools/terminal/*.ts", "tools/reference/tested.ts"],
    rules: { "no-restricted-imports": "off" },
  },
  layer(["components/engine/**/*.ts"]),
  layer(
    ["components/{text,network,steps,state,programs,ssh,render,plan}/**/*.ts"],
    forbidden.pulumi,
    forbidden.clusterConfig,
  ),
  {
    files: ["{cli,components,config}/**/*.ts"],
    plugins: { house: { rules: { floors } } },
    rules: { "house/floors": ["error", floorsOf] },
  },
  layer(["config/**/*.ts"], forbidden.components),
  {
    files: ["index.ts", "{cli,components,config,library,tools}/**/*.ts"],
    ignores: ["config/common/yaml.ts", "config/common/yamlDocument.ts"],
    rules: { "no-restricted-syntax": ["error", ...unboundedYaml, packedLiteral] },
  },
  {
    files: ["{cli,components,config,library}/**/*.ts"],
    ignores: ["config/common/yaml.ts", "config/common/yamlDocument.ts"],
    rules: { "no-restricted-syntax": ["error", ...unboundedYaml, packedLiteral, handWrittenFix] },
  },
);
