// Checks what actionlint cannot know about the workflows in .github/.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import yaml from "js-yaml";

import { oldestGo } from "../../lab/build/systemPackages";
import { engines, scripts } from "../../package.json";
import { layers } from "../runner/layers";
import { root } from "../support/stackFiles";

interface Workflow {
  readonly permissions: unknown;
  readonly jobs: Record<string, { readonly steps?: readonly { readonly run?: string }[] }>;
}

const directory = join(root, ".github/workflows");

describe.each(readdirSync(directory))("%s", (file) => {
  const workflow = yaml.load(readFileSync(join(directory, file), "utf8")) as Workflow;
  const steps = Object.values(workflow.jobs).flatMap((job) => job.steps ?? []);
  const commands = steps.map((step) => step.run ?? "").join("\n");

  it("calls only scripts and layers that exist", () => {
    const calledScripts = [...commands.matchAll(/npm run (\S+)/g)].map(([, name]) => name);
    const calledLayers = [...commands.matchAll(/--layers (.+)/g)].flatMap(([, names]) =>
      names.split(" "),
    );
    expect(Object.keys(scripts)).toEqual(expect.arrayContaining(calledScripts));
    expect(layers.map((layer) => layer.name)).toEqual(expect.arrayContaining(calledLayers));
  });

  it("may only read by default, and pastes no expression into a command", () => {
    expect(workflow.permissions).toEqual({ contents: "read" });
    expect(commands).not.toContain("${{");
  });
});

describe("the workflows and the example pipelines", () => {
  const text = [directory, join(root, "examples/pipelines")]
    .flatMap((parent) => readdirSync(parent).map((file) => join(parent, file)))
    .map((file) => readFileSync(file, "utf8"))
    .join("\n");

  /** The distinct versions that follow one of these names of an image or of an action's input. */
  function versionsAfter(names: RegExp): string[] {
    const pattern = new RegExp(String.raw`(?<=\b(?:${names.source})\s*["']?)\w[\w.]*`, "g");
    return [...new Set(text.match(pattern))];
  }

  it("have the Go that the lab requires", () => {
    expect(versionsAfter(/golang:|go-version:/)).toEqual([oldestGo.join(".")]);
  });

  it("have the Node.js that the package requires", () => {
    const versions = versionsAfter(/image: node:|node-version:|pulumi-nodejs-/);
    expect(versions.map((version) => `>=${version}`)).toEqual([engines.node]);
  });
});
