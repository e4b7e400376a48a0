import { loadAll } from "js-yaml";
import * as fc from "fast-check";

import { yamlDocument, yamlDocuments } from "../../../components/text/yaml";

it("keeps the order of keys, does not wrap lines, and uses no anchors", () => {
  const shared = { z: 1, a: 2 };
  const long = "word ".repeat(50).trim();
  expect(yamlDocument({ second: shared, first: shared, long })).toBe(
    `second:\n  z: 1\n  a: 2\nfirst:\n  z: 1\n  a: 2\nlong: ${long}\n`,
  );
});

it("quotes texts that YAML 1.1, which Kubernetes uses, reads as numbers, booleans or null", () => {
  expect(
    yamlDocument({ a: "yes", b: "true", c: "1.30", d: "0x1f", e: "null", f: "~", g: "1e3" }),
  ).toBe("a: 'yes'\nb: 'true'\nc: '1.30'\nd: '0x1f'\ne: 'null'\nf: '~'\ng: '1e3'\n");
});

it("quotes texts as earlier releases did, so that files on hosts do not change", () => {
  expect(yamlDocument(["--v=2", "::1", "80:80"])).toBe("- '--v=2'\n- '::1'\n- '80:80'\n");
});

it("can be read back unchanged", async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.dictionary(fc.string(), fc.jsonValue()), { minLength: 1 }),
      (documents) => {
        expect(loadAll(yamlDocuments(documents))).toEqual(documents);
      },
    ),
  );
});
