import { readFileSync } from "node:fs";
import { join } from "node:path";

import { validate } from "../../config/checks/validate";
import { committedStackFiles, inputOf, root } from "../../tests/support/stackFiles";

const files = ["Pulumi.dev.yaml", ...committedStackFiles("lab/stacks")];

it("the stack files have different addresses and ports, so that all stacks can run at the same time", () => {
  const hosts = files.flatMap((name) => {
    const text = readFileSync(join(root, name), "utf8");
    return [...text.matchAll(/address: (\S+), ssh: \{ host: 127\.0\.0\.1, port: (\d+) \}/g)];
  });
  expect(hosts.length).toBeGreaterThan(files.length);
  for (const part of [1, 2]) {
    const all = hosts.map((match) => match[part]);
    expect(new Set(all).size).toBe(all.length);
  }
});

it.each(files)("%s is valid", (name) => {
  expect(validate(inputOf(name))).toMatchObject({ ok: true });
});
