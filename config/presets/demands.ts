// The tests that `profile: hardened` applies to a setting's value, such as an argument of the API server. controls.ts imports this file as
// `must`. So the tests read as `must.off` or `must.atLeast(1)`.
import { isTree, listAt, valueAt } from "../common/tree";
import { tryLoadYaml } from "../common/yaml";
import { controlPlaneFilesPath, type ControlPlaneFiles } from "../sources/controlPlaneFiles";
import { healthPaths, rosterPath } from "./files";

/** What a control demands of a setting's value. */
export interface Demand {
  /** The demand as a text that continues the words "the setting must". */
  readonly text: string;
  /**
   * @param items the value, split at its commas. An argument that is given several times contributes all its values.
   * @param files the texts of the user's files on the control plane nodes, by file name, as far as the texts are known.
   */
  readonly isMetBy: (items: readonly string[], files: ControlPlaneFiles) => boolean;
}

/** A demand on a single value. If an argument is given several times, the last value counts. A missing value is the empty text. */
function valueDemand(text: string, isMetBy: (value: string) => boolean): Demand {
  return { text, isMetBy: (items) => isMetBy(items.at(-1) ?? "") };
}

/** True, as Go reads it. */
export const on = valueDemand("be true", (value) => /^(1|t|true)$/i.test(value));
/** False, as Go reads it. */
export const off = valueDemand("be false", (value) => /^(0|f|false)$/i.test(value));
/** Any text but an empty one. */
export const given = valueDemand("not be empty", (value) => value !== "");
/** No text at all. */
export const absent = valueDemand("not be set", (value) => value === "");
/** A duration that is not zero, and so has a digit other than 0. `0s` and `0h0m` fail. */
export const notZero = valueDemand("not be 0", (value) => /[1-9]/.test(value));
/** The loopback address, with or without a port, or an empty text. */
export const loopback = valueDemand("be 127.0.0.1", (value) =>
  /^(127\.0\.0\.1(:\d+)?)?$/.test(value),
);

/** Exactly this value. */
export function exactly(wanted: string): Demand {
  return valueDemand(`be ${wanted}`, (value) => value === wanted);
}

/** This number, or a higher one. */
export function atLeast(lowest: number): Demand {
  return valueDemand(`be at least ${lowest}`, (value) => Number(value) >= lowest);
}

/** A limit on how many old logs are kept, or for how long. It must be at least this number, or 0, which keeps all logs. */
export function keeping(lowest: number): Demand {
  return valueDemand(`be at least ${lowest}`, (value) => value === "0" || Number(value) >= lowest);
}

/** A list with this item. */
export function having(item: string): Demand {
  return { text: `contain ${item}`, isMetBy: (items) => items.includes(item) };
}

/** A list without this item. */
export function lacking(item: string): Demand {
  return { text: `not contain ${item}`, isMetBy: (items) => !items.includes(item) };
}

/** Cipher suites with forward secrecy and authenticated encryption. All suites of TLS 1.3 have both. */
export const strongCiphers: Demand = {
  text: "contain only cipher suites with ECDHE, and with GCM or ChaCha20",
  isMetBy: (items) =>
    items.length > 0 &&
    items.every((name) => /^TLS_(ECDHE_\w+_WITH_)?(AES_\d+_GCM|CHACHA20)_/.test(name)),
};

/**
 * A demand on the file that an argument names. `isMetBy` gets the parsed YAML. A file that is not among the user's `files`, or is not YAML,
 * cannot be checked, and passes.
 */
function fileDemand(text: string, isMetBy: (content: unknown) => boolean): Demand {
  return {
    text: `name a file that ${text}`,
    isMetBy(items, files) {
      const path = items.at(-1) ?? "";
      const [, fileText] =
        Object.entries(files).find(([name]) => path === `${controlPlaneFilesPath}/${name}`) ?? [];
      const content = fileText === undefined ? undefined : tryLoadYaml(fileText);
      // An empty argument names no file at all, and so fails.
      return path !== "" && (content === undefined || isMetBy(content));
    },
  };
}

/** An AuthenticationConfiguration that allows anonymous requests only for the health checks and the roster. */
export const anonymousHealthOnly = fileDemand(
  `limits anonymous access to ${healthPaths.join(", ")}`,
  (content) => {
    const paths = listAt(content, "anonymous.conditions").map((condition) =>
      valueAt(condition, "path"),
    );
    return (
      paths.length > 0 &&
      paths.every((path) => path === rosterPath || /^\/(healthz|livez|readyz)\b/.test(String(path)))
    );
  },
);

/** An AuthenticationConfiguration that lets hosts read the roster. Without conditions, anonymous requests reach all paths. */
export const anonymousRoster = fileDemand(
  `allows anonymous requests for ${rosterPath}`,
  (content) => {
    const conditions = listAt(content, "anonymous.conditions");
    return conditions.length === 0 || conditions.some((one) => valueAt(one, "path") === rosterPath);
  },
);

/** An AuthorizationConfiguration, which takes the place of `authorization-mode`, with the authorizers Node and RBAC. */
export const nodeAndRbac = fileDemand(
  "has the authorizers Node and RBAC, and not AlwaysAllow",
  (content) => {
    const types = listAt(content, "authorizers").map((authorizer) => valueAt(authorizer, "type"));
    return types.includes("Node") && types.includes("RBAC") && !types.includes("AlwaysAllow");
  },
);

/** An AdmissionConfiguration that enforces the level `restricted`. If PodSecurity's settings are in another file, they pass unchecked. */
export const restrictedPods = fileDemand(
  "makes PodSecurity enforce restricted by default",
  (content) =>
    listAt(content, "plugins").some(
      (plugin) =>
        valueAt(plugin, "name") === "PodSecurity" &&
        (valueAt(plugin, "configuration") === undefined ||
          valueAt(plugin, "configuration.defaults.enforce") === "restricted"),
    ),
);

/**
 * An EncryptionConfiguration that encrypts Secrets. The API server writes them with the first provider of the first entry that covers
 * Secrets. The provider `identity` does not encrypt.
 */
export const encryptedSecrets = fileDemand(
  "has a first provider for secrets other than identity",
  (content) => {
    const entry = listAt(content, "resources").find((candidate) =>
      // `*.` stands for all resources of the core group, and `*.*` for all resources.
      listAt(candidate, "resources").some((name) =>
        ["secrets", "*.", "*.*"].includes(String(name)),
      ),
    );
    const [first] = listAt(entry, "providers");
    return isTree(first) && !("identity" in first);
  },
);

/** An audit Policy that logs requests for Secrets without their contents. */
export const auditedSecrets = fileDemand(
  "logs requests for Secrets at the level Metadata",
  (content) => {
    const rules = listAt(content, "rules").filter(matchesSecrets);
    // The first matching rule decides. So the rules after a rule for all users, verbs and namespaces never apply, and are not checked.
    const catchAll = rules.findIndex((rule) =>
      ["users", "userGroups", "verbs", "namespaces"].every((key) => listAt(rule, key).length === 0),
    );
    const levels = rules
      .slice(0, catchAll < 0 ? undefined : catchAll + 1)
      .map((rule) => valueAt(rule, "level"));
    // The levels Request and RequestResponse would write the Secrets' contents to the log.
    return levels.includes("Metadata") && !levels.some((level) => /^Request/.test(String(level)));
  },
);

/** Whether an audit rule can match a request for Secrets. */
function matchesSecrets(rule: unknown): boolean {
  const groups = listAt(rule, "resources");
  // A rule without resources matches all of them, unless it is a rule for other URLs.
  if (groups.length === 0) return listAt(rule, "nonResourceURLs").length === 0;
  return groups.some((group) => {
    const names = listAt(group, "resources");
    const isCore = (valueAt(group, "group") ?? "") === "";
    return isCore && (names.length === 0 || names.includes("secrets") || names.includes("*"));
  });
}
