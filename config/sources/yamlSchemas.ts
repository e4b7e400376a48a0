// Makes js-yaml read as Go's programs do. No type that the npm package exports may import this file, because users lack js-yaml's types.
import { CORE_SCHEMA, Type, type Schema } from "js-yaml";

/** The schema of YAML 1.2, with three details as in kubectl: a date is a text, `<<` merges, and the tag `!!binary` is accepted. */
export const yaml12: Schema = CORE_SCHEMA.extend({
  implicit: [
    new Type("tag:yaml.org,2002:merge", { kind: "scalar", resolve: (text) => text === "<<" }),
  ],
  explicit: [new Type("tag:yaml.org,2002:binary", { kind: "scalar" })],
});

/** Types with which js-yaml drops unknown tags as Go's library does, instead of failing. */
export const unknownTags: readonly Type[] = (["scalar", "sequence", "mapping"] as const).map(
  (kind) => new Type("", { kind, multi: true }),
);
