import { commandsMarkdown } from "./commands";
import { argumentInterfaces } from "./interfaces";
import { stackFileJsonSchema } from "./jsonSchema";
import { configurationMarkdown } from "./markdown";
import { packageSchema } from "./packageSchema";
import { sudoRule } from "./sudoRule";
import { testedMarkdown } from "./tested";

/** The generated documents: their texts by path below the project's folder. */
export function documents(): ReadonlyMap<string, string> {
  return new Map([
    ["docs/reference/commands.md", commandsMarkdown()],
    ["docs/reference/configuration.md", configurationMarkdown()],
    ["docs/stack-file.schema.json", `${JSON.stringify(stackFileJsonSchema(), null, 2)}\n`],
    ["examples/sudoers", sudoRule()],
    ["library/args.ts", argumentInterfaces()],
    ["library/plugin/schema.json", `${JSON.stringify(packageSchema(), null, 2)}\n`],
    ["tests/e2e/README.md", testedMarkdown()],
  ]);
}
