import { readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";

import { shellBlocks } from "../e2e/support/runbooks/shellBlocks";
import { plan, standardInput } from "../support/product";
import { stackFile } from "../support/stackFile";
import { root } from "../support/stackFiles";

const documents = [root, join(root, "docs")].flatMap((folder) =>
  readdirSync(folder)
    .filter((name) => name.endsWith(".md"))
    .map((name) => join(folder, name)),
);

it.each(documents.map((file) => relative(root, file)))("%s has valid shell commands", (name) => {
  // It throws for comments, too: zsh does not ignore them.
  expect(() => shellBlocks(readFileSync(join(root, name), "utf8"))).not.toThrow();
});

it("the manual lists every package that a mirror must have", async () => {
  const text = documents.map((file) => readFileSync(file, "utf8")).join("\n");
  const shapes = [
    { balancers: 2, virtualIp: true, etcd: 3 },
    { balancers: 1, kind: "nginx" as const },
  ];
  for (const shape of shapes) {
    const { commands } = await plan(stackFile(shape, { ssh: { user: "admin", agent: true } }));
    const prepares = [...commands.values()].filter(({ name }) => name.endsWith("-prepare"));
    const packages = prepares.flatMap((one) =>
      standardInput(one).parameters["PACKAGES"]?.split(" "),
    );
    expect(packages.length).toBeGreaterThan(30);
    for (const name of new Set(packages)) expect(text).toContain(`\`${name}\``);
  }
}, 60_000);
