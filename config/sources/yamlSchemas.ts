// Makes js-yaml read YAML as programs in Go do, such as kubectl and Pulumi.
// The public types of our npm package must not depend on this file, because the package's users do not have js-yaml's type declarations.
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
