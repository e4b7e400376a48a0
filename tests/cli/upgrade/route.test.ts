import { inc, minor, patch } from "semver";

import { targetRelease, versionsOnRoute } from "../../../cli/shared/versions/route";
import { knownMinors } from "../../../config/constants/knownMinors";

describe.each(knownMinors.map(({ newest }) => newest))("with %s as the newest known", (newest) => {
  const own = minor(newest);
  const position = { verified: `1.${own - 1}.0`, begun: undefined };
  const target = `1.${own + 1}.0`;
  const later = inc(newest, "patch") ?? "";
  const known = Array.from({ length: patch(newest) + 1 }, (_, i) => `1.${own}.${i}`);
  const routeWith = (offered: string[]) => versionsOnRoute(position, target, { via: [], offered });

  it("a route and a target take that release, if the source offers it or does not answer", () => {
    expect(routeWith([...known, later])).toEqual([newest, target]);
    expect(routeWith([])).toEqual([newest, target]);
    expect(targetRelease(position, own, [...known, later])).toBe(newest);
  });

  it("a route takes another release from a source that has only that one", () => {
    expect(routeWith([`1.${own}.0`])).toEqual([`1.${own}.0`, target]);
    expect(routeWith([later])).toEqual([later, target]);
  });
});
