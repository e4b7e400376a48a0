import { readFileSync } from "node:fs";
import path from "node:path";

import { pageOfPart, withResult } from "../../bench/document";
import { checkout } from "../../lab";

const at = { machine: "2 cores", disturbance: "" };
const result = (value) => ({ measurements: [{ what: "a run", value, unit: "s" }] });

describe("a result in the page", () => {
  const page = "before\n\n<!--create-->\n\nold\n\n<!--/create-->\n\nafter\n";

  it("replaces the former one, names command and machine, and leaves the rest", () => {
    const written = withResult(withResult(page, "create", result(1), at), "create", result(2), at);
    expect(written).toMatch(/^before\n\n<!--create-->\n\n`npm run bench -- create` on 2 cores\./);
    expect(written).toMatch(/\| 2\.0 s .*\n\n<!--\/create-->\n\nafter\n$/);
    expect(written).not.toMatch(/old|1\.0 s/);
  });

  it("says what has disturbed the run", () =>
    expect(withResult(page, "create", result(1), { ...at, disturbance: "load" })).toContain(
      "Disturbed: load",
    ));

  it("is refused without a place for it", () =>
    expect(() => withResult(page, "scale", result(1), at)).toThrow("add <!--scale-->"));

  it.each([
    "create",
    "unchanged",
    "worker",
    "scale",
    "setting",
    "manyCharts",
    "bundle",
    "judgement",
    "failover",
    "ingress",
    "volumes",
    "guards",
  ])("of %s has a place", (part) => {
    const real = readFileSync(path.join(checkout, pageOfPart(part)), "utf8");
    expect(withResult(real, part, result(1), at)).toContain("| a run |");
  });
});
