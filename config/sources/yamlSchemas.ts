// Makes js-yaml read as Go's programs do. The package's exported types must not lead here, because users lack the types of js-yaml.
import { CORE_SCHEMA, Type, type Schema } from "js-yaml";

/** As in kubectl, a date is a text, and `<<` merges. */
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
