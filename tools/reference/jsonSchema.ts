import { z } from "zod";

import { etcdAccessFiles } from "../../config/facts/topology";
import { kubectlTaint } from "../../config/schema/kubectlTaints";
import { specSchema } from "../../config/schema/spec";
import { encryptionKeyFile } from "../../config/sources/encryptionKey";
import { pkiFileNamesOf, ownKeyNames } from "../../config/sources/ownKeys";
import { fragmentDefinitions, fragmentRules } from "./fragmentSchemas";

/** The keywords of JSON Schema that the stack file's schema uses. */
export interface JsonSchema {
  readonly [keyword: string]: unknown;
  readonly type?: string;
  readonly description?: string;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly required?: readonly string[];
  readonly items?: JsonSchema;
  readonly oneOf?: readonly JsonSchema[];
  readonly anyOf?: readonly JsonSchema[];
  readonly propertyNames?: JsonSchema;
  readonly additionalProperties?: boolean | JsonSchema;
  readonly enum?: readonly string[];
  readonly const?: string;
  readonly default?: unknown;
  readonly examples?: readonly unknown[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly if?: JsonSchema;
  readonly else?: JsonSchema;
  readonly multipleOf?: number;
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly maxLength?: number;
  /** The message that editors show if a value does not match the pattern. */
  readonly patternErrorMessage?: string;
}

/** The project's name. Pulumi accepts keys with and without this prefix, and writes them with it. */
const prefix = "kubeadm-ha:";

/**
 * The schema of the settings as JSON Schema, in draft 7, which most editors support. It has types, patterns and ranges, but not the rules
 * in config/rules.
 */
export function specJsonSchema(): JsonSchema {
  const schema = z.toJSONSchema(specSchema, {
    io: "input",
    target: "draft-7",
    unrepresentable: "any",
    override: ({ zodSchema, jsonSchema }) => {
      const message = messageOf(zodSchema);
      if (message !== undefined) jsonSchema["patternErrorMessage"] = message;
      // zod omits the examples of transformed values. All examples here are input values.
      const { examples } = z.globalRegistry.get(zodSchema) ?? {};
      if (Array.isArray(examples)) jsonSchema.examples = examples as unknown[];
      // Optional in the schema, because the program has a better message for it.
      if (jsonSchema.properties?.["checksumsFile"] !== undefined)
        jsonSchema.required = [...(jsonSchema.required ?? []), "checksumsFile"];
      // zod's limit for whole numbers is of no use to readers.
      if (jsonSchema.maximum === Number.MAX_SAFE_INTEGER) delete jsonSchema.maximum;
    },
  });
  return schema as JsonSchema;
}

/** A JSON Schema of whole `Pulumi.<stack>.yaml` files: Pulumi's own keys, other projects' keys, and this project's. */
export function stackFileJsonSchema(): JsonSchema {
  const { properties = {}, required = [] } = withShortForms(specJsonSchema());
  const secret = (description: string): JsonSchema => ({
    description,
    type: "object",
    properties: { secure: { type: "string" } },
    required: ["secure"],
    additionalProperties: false,
  });
  const own: Readonly<Record<string, JsonSchema>> = {
    ...properties,
    sshPrivateKey: secret(
      "The SSH private key, encrypted. `kubeadm-ha set-secret sshPrivateKey < FILE` writes it.",
    ),
    backupCredentials: secret(
      "The password and the keys of the backup repository, encrypted. `kubeadm-ha set-secret backupCredentials < FILE` writes them.",
    ),
    secretFiles: {
      description:
        "Secret files on the control plane nodes, encrypted, such as an EncryptionConfiguration: see `kubernetes.files`. `kubeadm-ha set-secret secretFiles NAME < FILE` writes one.",
      type: "object",
      additionalProperties: secret("The text of the file."),
    },
    registryPasswords: {
      description:
        "The passwords of `registries` by host, encrypted. `kubeadm-ha set-secret registryPasswords HOST` writes one.",
      type: "object",
      additionalProperties: secret("The password or the access token."),
    },
    chartSecrets: {
      description:
        "Secret values of Helm charts by name, encrypted. `kubeadm-ha set-secret chartSecrets NAME` writes one.",
      type: "object",
      additionalProperties: secret("The text that `{{secret.NAME}}` stands for."),
    },
    pki: {
      description:
        "Your own CAs and service account key for a new cluster, and the files for an existing etcd, encrypted. `kubeadm-ha set-secret pki ca.key < FILE` writes one file.",
      type: "object",
      properties: {
        ...Object.fromEntries(
          [...ownKeyNames.flatMap(pkiFileNamesOf), ...Object.values(etcdAccessFiles)].map(
            (file) => [file, secret("The file's text, in PEM.")],
          ),
        ),
        [encryptionKeyFile]: secret("The key for Secrets, in base64, after a state was lost."),
      },
      additionalProperties: false,
    },
  };
  const prefixed = Object.keys(own).map((key) => [
    `^${prefix}${key}$`,
    { $ref: `#/properties/config/properties/${key}` },
  ]);
  return {
    $schema: "http://json-schema.org/draft-07/schema#",
    title: "Stack file of kubeadm-ha",
    description: "Written by `npm run docs:update`; see reference/configuration.md.",
    type: "object",
    properties: {
      config: {
        type: "object",
        properties: own,
        // Editors suggest only `properties`, so they do not suggest each key twice.
        patternProperties: {
          ...(Object.fromEntries(prefixed) as Record<string, JsonSchema>),
          [`^(?!${prefix}).+:`]: {},
        },
        additionalProperties: false,
        allOf: [
          ...required.map((key) => ({
            if: { required: [`${prefix}${key}`] },
            else: { required: [key] },
          })),
          ...fragmentRules(prefix),
        ],
        dependencies: Object.fromEntries(
          Object.keys(own).map((key) => [
            `${prefix}${key}`,
            { properties: { [key]: refused(`is also set as ${prefix}${key}; merge the two`) } },
          ]),
        ),
      },
    },
    patternProperties: {
      [`^(${prefix})?(${Object.keys(own).join("|")})$`]: refused(
        "must be indented below `config:`",
      ),
    },
    required: ["config"],
    definitions: fragmentDefinitions(),
  };
}

/** A schema that nothing fits. Editors show its `errorMessage`. */
function refused(errorMessage: string): JsonSchema {
  return { not: {}, errorMessage };
}

function withKubectlTaints(taints: JsonSchema): JsonSchema {
  return {
    ...taints,
    items: { anyOf: [taints.items ?? {}, { type: "string", pattern: kubectlTaint.source }] },
  };
}

/** Allows what the program converts before it validates: empty sections, such as `workers:`, and taints in kubectl's form. */
function withShortForms(schema: JsonSchema): JsonSchema {
  const { properties, items, oneOf, required = [] } = schema;
  const section = (key: string, one: JsonSchema): JsonSchema => {
    const inner = key === "taints" ? withKubectlTaints(one) : withShortForms(one);
    const needsEntries = one.default === undefined && (one.required ?? one.minItems) !== undefined;
    if (required.includes(key) || needsEntries) return inner;
    if (inner.oneOf) return { ...inner, oneOf: [...inner.oneOf, { type: "null" }] };
    const isSection = one.type === "object" || one.type === "array";
    return isSection ? { ...inner, ...({ type: [one.type, "null"] } as object) } : inner;
  };
  return {
    ...schema,
    ...(items && { items: withShortForms(items) }),
    ...(oneOf && { oneOf: oneOf.map(withShortForms) }),
    ...(properties && {
      properties: Object.fromEntries(
        Object.entries(properties).map(([key, one]) => [key, section(key, one)]),
      ),
    }),
  };
}

/** The product's message for an invalid text. */
function messageOf(schema: z.core.$ZodTypes): string | undefined {
  const { def } = schema._zod;
  if (def.type !== "string" && !(def.type === "union" && !("discriminator" in def))) {
    return undefined;
  }
  // Only the first message fits every input: those of later checks expect a value that has passed the first one.
  for (const error of [def.error, ...(def.checks ?? []).map((check) => check._zod.def.error)]) {
    const text = error?.({ input: "" } as never);
    if (typeof text === "string") return text;
  }
  return undefined;
}
