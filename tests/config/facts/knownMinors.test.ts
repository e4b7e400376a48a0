import { readFileSync } from "node:fs";
import path from "node:path";

import { lte, minor } from "semver";

import { knownAsOf, knownMinors } from "../../../config/constants/knownMinors";
import { supportedMinors } from "../../../config/constants/versions";
import { root } from "../../support/stackFiles";

it.each(knownMinors.map((row, i) => ({ ...row, i })))(
  "the row of $newest follows the one before",
  ({ newest, compared, endOfLife, i }) => {
    expect(minor(newest)).toBe(supportedMinors.lowest + i);
    expect(minor(compared)).toBe(minor(newest));
    expect(lte(compared, newest)).toBe(true);
    expect(Date.parse(endOfLife)).toBeGreaterThan(Date.parse(knownMinors[i - 1]?.endOfLife ?? "0"));
  },
);

it("the manual has the same releases and dates", () => {
  const page = readFileSync(path.join(root, "docs/reference/support.md"), "utf8");
  const rows = [...page.matchAll(/^\| 1\.\d+ +\| (\S+) +\| (\S+) +\|$/gm)];
  expect(rows.map(([, newest, endOfLife]) => ({ newest, endOfLife })).toReversed()).toEqual(
    knownMinors.map(({ newest, endOfLife }) => ({ newest, endOfLife })),
  );
  expect(page).toContain(`as of ${knownAsOf}`);
});
