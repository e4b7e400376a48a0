import { goBuild } from "../build/go";
import type { Recipe } from "../build/recipe";

/** The release in yaml-host/go.mod. */
const version = "1.38.1";

/** Pulumi's own language host for programs in YAML: `pulumi-language-yaml`. It is not part of the toolchain, because few scenarios need it. */
export const yamlHost: Recipe = {
  name: `pulumi-language-yaml-${version}`,
  inputs: ["toolchain/yamlHost.ts", "build/go.ts", "toolchain/yaml-host"],
  usual: 60,
  build: (context) =>
    goBuild(context, {
      module: "toolchain/yaml-host",
      package: "github.com/pulumi/pulumi-yaml/cmd/pulumi-language-yaml",
      output: "pulumi-language-yaml",
      variables: { "github.com/pulumi/pulumi-yaml/pkg/version.Version": `v${version}` },
    }),
};
