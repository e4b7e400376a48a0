import { loadYaml, loadYamlDocuments } from "../../config/common/yaml";
import { parseYamlValue } from "../../config/common/yamlDocument";
import { readManifest } from "../../config/sources/manifest";

const limit = "its aliases have no end, or expand to more than 16 MiB";

/** Anchors of which each uses the one before it. */
function chain(length: number, first: string, next: (alias: string) => string): string {
  return Array.from(
    { length },
    (_, i) => `k${i}: &k${i} ${i === 0 ? first : next(`*k${i - 1}`)}\n`,
  ).join("");
}

const list = (length: number, item: string): string => `[${Array(length).fill(item).join(",")}]`;

describe.each([
  ["js-yaml", (text: string) => loadYaml(text)],
  ["yaml", (text: string) => parseYamlValue(text, { merge: true })],
])("with %s", (_, read) => {
  it.each([
    ["nested lists", chain(12, "[x]", (alias) => list(10, alias))],
    ["nested empty lists", chain(12, "[]", (alias) => list(10, alias))],
    ["a long text", `a: &a ${"x".repeat(100_000)}\nb: ${list(200, "*a")}`],
    ["a list that contains itself", "a: &a [*a, *a]"],
    ["great depth", chain(30, "[]", (alias) => `${"[".repeat(50)}${alias}${"]".repeat(50)}`)],
  ])("refuses aliases of %s", (_, text) => {
    expect(() => read(text)).toThrow(limit);
  });

  it("reads 2,000 hosts that merge the same settings", () => {
    const shared = "{ zone: a, pool: b, user: c, port: 22, labels: { d: e } }";
    const text = `shared: &shared ${shared}\nhosts: ${list(2000, "{ <<: *shared, name: w }")}`;
    const { hosts } = read(text) as { hosts: unknown[] };
    expect(hosts).toHaveLength(2000);
    expect(hosts.at(-1)).toMatchObject({ name: "w", labels: { d: "e" } });
  });
});

it("stops the library yaml, which copies what is merged", () => {
  const text = chain(12, "{ a: b }", (alias) => `{ <<: ${list(10, alias)} }`);
  expect(() => parseYamlValue(text, { merge: true })).toThrow(limit);
});

it("does not count what a text has without aliases", () => {
  expect(loadYaml(`a: "*${"x".repeat(17 * 1024 ** 2)}"`)).toHaveProperty("a");
});

it("adds up the documents of a text, and those of a manifest", () => {
  const object = `---\napiVersion: v1\nkind: A\nmetadata: { name: a }\n${chain(6, "[x]", (alias) => list(10, alias))}`;
  expect(readManifest(object).faults).toEqual([]);
  expect(() => loadYamlDocuments(object.repeat(100))).toThrow(limit);
  expect(readManifest(object.repeat(100))).toEqual({
    objects: [],
    faults: [{ line: expect.any(Number), message: limit }],
  });
});
