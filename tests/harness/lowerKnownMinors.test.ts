import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { lowerKnownMinors } from "../support/lowerKnownMinors";
import { root } from "../support/stackFiles";

const folder = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-lowered-"));
const read = (file: string): string => readFileSync(path.join(folder, "config", file), "utf8");
afterAll(() => rmSync(folder, { recursive: true }));

it("a lowered copy has no fact about a later minor version", () => {
  cpSync(path.join(root, "config"), path.join(folder, "config"), { recursive: true });
  lowerKnownMinors(folder, 33);
  for (const file of ["constants/knownMinors.ts", "facts/kubeadmImages.ts"]) {
    const minors = new Set(read(file).match(/(?<="1\.)\d+/g));
    expect([...minors]).toEqual(["30", "31", "32", "33"]);
  }
  for (const file of ["schema/fragments/keys.json", "schema/fragments/names.json"]) {
    expect(Math.max(...(read(file).match(/(?<= )\d\d(?=")/g) ?? []).map(Number))).toBe(33);
  }
});
