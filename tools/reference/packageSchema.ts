import { argumentTypes, rootName, type Property, type ValueType } from "./argumentTypes";
import { outputs, outputTypes } from "./outputTypes";

const tokenOf = (name: string): string => `kubeadm-ha:index:${name}`;

/**
 * Pulumi's schema of the package, without its version. It has no default values: SDKs would write them into every program's arguments, and
 * some settings are refused beside others even with their default.
 */
export function packageSchema(): object {
  const inputs = argumentTypes();
  const root = propertiesOf(inputs.get(rootName)?.properties ?? [], inputType);
  const objects = [
    ...[...inputs].flatMap(([name, { description, properties }]) =>
      name === rootName ? [] : [{ name, description, ...propertiesOf(properties, inputType) }],
    ),
    ...[...outputTypes].map(([name, { description, properties }]) => ({
      name,
      description,
      ...propertiesOf(properties, outputType),
    })),
  ];
  return {
    name: "kubeadm-ha",
    description: "Highly available Kubernetes clusters with kubeadm, on hosts reachable by SSH.",
    license: "Apache-2.0",
    resources: {
      [tokenOf(rootName)]: {
        isComponent: true,
        description: "A highly available Kubernetes cluster on Linux hosts.",
        inputProperties: root.properties,
        requiredInputs: root.required,
        ...propertiesOf(outputs, outputType),
      },
    },
    types: Object.fromEntries(
      objects.map(({ name, ...type }) => [tokenOf(name), { type: "object", ...type }]),
    ),
  };
}

function propertiesOf(
  all: readonly Property[],
  typeOf: (type: ValueType) => object,
): { readonly properties: object; readonly required: readonly string[] } {
  const specOf = ({ type, description, isSecret }: Property): object => {
    const values = ("values" in type && type.values) || [];
    const choice = values.map((value) => `\`${value}\``).join(", ");
    return {
      ...typeOf(type),
      ...(values.length === 1 && { const: values[0] }),
      description: values.length > 1 ? `${description} One of ${choice}.` : description,
      ...(isSecret && { secret: true }),
    };
  };
  return {
    properties: Object.fromEntries(all.map((one) => [one.key, specOf(one)])),
    required: all.filter(({ isRequired }) => isRequired).map(({ key }) => key),
  };
}

/** What a preview must know is `plain`, so that SDKs take no Output for it. */
function inputType(type: ValueType): object {
  return { ...shapeOf(type, inputType), ...(!type.isLate && { plain: true }) };
}

function outputType(type: ValueType): object {
  return shapeOf(type, outputType);
}

/** @param inner gives the types of its parts. */
function shapeOf(type: ValueType, inner: (type: ValueType) => object): object {
  switch (type.kind) {
    case "object":
      return { $ref: `#/types/${tokenOf(type.name)}` };
    case "list":
      return { type: "array", items: inner(type.of) };
    case "map":
      return { type: "object", additionalProperties: inner(type.of) };
    case "union":
      // Pulumi has no named unions.
      return { oneOf: type.of.map(inner) };
    case "any":
      return { $ref: "pulumi.json#/Any" };
    case "string":
    case "integer":
    case "number":
    case "boolean":
      return { type: type.kind };
  }
}
