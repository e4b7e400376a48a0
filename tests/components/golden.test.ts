import { readdirSync } from "node:fs";
import { basename } from "node:path";

import { goldenFolder } from "../support/golden";

const testOf: Record<string, string> = { etcd: "member", shell: "assignments" };

it("every directory with golden files belongs to a test", () => {
  const tests = [__dirname, `${__dirname}/../scripts`]
    .flatMap((folder) => readdirSync(folder, { recursive: true, encoding: "utf8" }))
    .map((file) => basename(file, ".test.ts"));
  const orphans = readdirSync(goldenFolder).filter(
    (subject) => !tests.includes(testOf[subject] ?? subject),
  );
  expect(orphans).toEqual([]);
});
