import { lte, minor } from "semver";

import { knownMinors } from "../../../config/facts/knownMinors";
import { supportedMinors } from "../../../config/facts/versions";

it.each(knownMinors.map((row, i) => ({ ...row, i })))(
  "the row of $newest follows the one before",
  ({ newest, compared, endOfLife, i }) => {
    expect(minor(newest)).toBe(supportedMinors.lowest + i);
    expect(minor(compared)).toBe(minor(newest));
    expect(lte(compared, newest)).toBe(true);
    expect(Date.parse(endOfLife)).toBeGreaterThan(Date.parse(knownMinors[i - 1]?.endOfLife ?? "0"));
  },
);
