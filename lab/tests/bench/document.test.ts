import { sectionsOf } from "../../bench/document";

describe("docs/performance.md", () => {
  it("keeps the sections of parts that are not measured again", () => {
    const text =
      "# Performance\n\nwords\n\n<!-- part: create -->\n\n## A\n\ntext\n\n<!-- part: gaps -->\n\n## E\n";
    expect(sectionsOf(text)).toEqual([
      ["create", "<!-- part: create -->\n\n## A\n\ntext\n"],
      ["gaps", "<!-- part: gaps -->\n\n## E\n"],
    ]);
    expect(sectionsOf("")).toEqual([]);
  });
});
