import type { Dice } from "../../../tests/e2e/support/operator/dice";
import { fieldName, sentence } from "./prose";

/** The lines of a schema in YAML, without indentation. */
type Schema = readonly string[];

/** The column in which a CRD's schema begins. */
const firstColumn = 8;

/**
 * Real schemas use types such as a label selector many times. This share of the fields repeats a type, and decides how well the charts
 * compress. Only recent types return, so a compressor with a large window gains little over gzip.
 */
const repeated = { share: 0.5, recent: 24, mostLines: 60 } as const;

const scalars: readonly Schema[] = [
  ["type: string"],
  ["type: boolean"],
  ["format: int32", "type: integer"],
  ["items:", "  type: string", "type: array", "x-kubernetes-list-type: atomic"],
  ["additionalProperties:", "  type: string", "type: object"],
];

const indented = (schema: Schema, columns: number): string[] =>
  schema.map((line) => " ".repeat(columns) + line);

const bytesOf = (schema: Schema, column: number): number =>
  schema.reduce((sum, line) => sum + column + line.length + 1, 0);

/** A CustomResourceDefinition in the style of controller-gen, with about so many bytes of YAML. */
export function definition(dice: Dice, group: string, kind: string, bytes: number): string {
  const plural = `${kind.toLowerCase()}s`;
  const spec = schemaOf(dice, [], bytes, firstColumn + 4);
  const root = ["properties:", "  spec:", ...indented(spec, 4), "type: object"];
  return `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: ${plural}.${group}
spec:
  group: ${group}
  names:
    kind: ${kind}
    plural: ${plural}
  scope: Namespaced
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
${indented(root, firstColumn).join("\n")}
`;
}

/** @param recent the types that a field may repeat. New types are added to this list. */
function schemaOf(dice: Dice, recent: Schema[], bytes: number, column: number): Schema {
  const text = Array.from({ length: dice.between(1, 4) }, () => `  ${sentence(dice)}`);
  const description = ["description: |-", ...text];
  if (bytes < 1000) return [...description, ...dice.pick(scalars)];
  const fields = new Map<string, Schema>();
  for (let left = bytes - bytesOf(description, column); left > 200;) {
    const name = fieldName(dice);
    if (fields.has(name)) continue;
    const fitting = recent.filter((one) => bytesOf(one, column + 4) <= left);
    const isRepeated = fitting.length > 0 && dice.chance(repeated.share);
    const room = dice.chance(0.3) ? (left * dice.between(10, 60)) / 100 : 0;
    const field = isRepeated ? dice.pick(fitting) : schemaOf(dice, recent, room, column + 4);
    if (!isRepeated && field.length <= repeated.mostLines) recent.push(field);
    if (recent.length > repeated.recent) recent.shift();
    const lines = [`${name}:`, ...indented(field, 2)];
    fields.set(name, lines);
    left -= bytesOf(lines, column + 2);
  }
  const properties = indented([...fields.values()].flat(), 2);
  return [...description, "properties:", ...properties, "type: object"];
}
