import type { Spec } from "../../../config/schema/spec";
import type { Addon } from "../../../config/sources/addons";
import type { ClusterState } from "../project/state";

/** What `backupSettings` adds to the credentials. */
const publicSettings = /^(RESTIC_REPOSITORY|SNAPSHOTS_\w+|REPOSITORY_DAYS)$/;

/**
 * The user's secrets that hosts have got: the backups' credentials, the registries' logins, the charts' secret values, and what may be secret in `secretFiles`. Unlike keys, they cannot be
 * recognized by their looks. They are taken from the state, which has them wherever the program got them from.
 */
export function knownSecretsIn(
  { resources }: ClusterState,
  { kubernetes }: Spec,
): readonly string[] {
  const secrets = resources
    .filter(({ name }) => name.endsWith("-certificates"))
    .flatMap(({ inputs: { stdin } }) => {
      const parameters = parseAssignments(typeof stdin === "string" ? stdin : "");
      const credentials = [...parseAssignments(parameters.get("BACKUP_SETTINGS") ?? "")];
      const files = JSON.parse(parameters.get("FILES") ?? "{}") as Record<string, string>;
      return [
        ...credentials.flatMap(([name, value]) => (publicSettings.test(name) ? [] : [value])),
        ...Object.entries(files).flatMap(([name, text]) =>
          Object.hasOwn(kubernetes.files, name) ? [] : secretWordsIn(text),
        ),
      ];
    });
  const logins = resources
    .filter(({ name }) => name.endsWith("-registries"))
    .flatMap(({ inputs: { stdin } }) =>
      registryLoginsIn(parseAssignments(typeof stdin === "string" ? stdin : "")),
    );
  const values = resources
    .filter(({ name }) => /-(addons|apply-manifests)$/.test(name))
    .flatMap(({ inputs: { stdin } }) =>
      chartSecretsIn(parseAssignments(typeof stdin === "string" ? stdin : "")),
    );
  // A shorter text, such as `true`, is also part of much that is no secret.
  return [...new Set([...secrets, ...logins, ...values])].filter((secret) => secret.length >= 6);
}

/** The secret values of the charts in a step's parameters: each as it is, in base64, and its words, as a log has them of a longer text. */
function chartSecretsIn(parameters: ReadonlyMap<string, string>): readonly string[] {
  const text = parameters.get("ADDONS") ?? parameters.get("CNI_CHART") ?? "[]";
  return [JSON.parse(text) as Addon | Addon[]]
    .flat()
    .flatMap(({ release }) => release?.secrets ?? [])
    .flatMap((value) => [Buffer.from(value).toString("base64"), ...secretWordsIn(value)]);
}

/** The logins in the files of `configure-registries`: each as it is there, and its password. */
function registryLoginsIn(parameters: ReadonlyMap<string, string>): readonly string[] {
  const decoded = (text = ""): string => Buffer.from(text, "base64").toString();
  const files = (parameters.get("FILES") ?? "").split("\n").map((line) => line.split(" ")[2]);
  return files
    .flatMap((file) => [...decoded(file).matchAll(/"Basic (.+)"/g)])
    .flatMap(([, login = ""]) => [login, decoded(login).replace(/^[^:]*:/, "")]);
}

/** Reads what `assignments` has written. */
function parseAssignments(text: string): ReadonlyMap<string, string> {
  const matches = [...text.matchAll(/^(\w+)='([^']*(?:'\\''[^']*)*)'$/gm)];
  return new Map(
    matches.map(([, name = "", value = ""]) => [name, value.replaceAll(`'\\''`, "'")]),
  );
}

/** A file's whole text, and its words that are long or have letters and digits. Names of APIs, such as `v1beta1`, are none. */
function secretWordsIn(text: string): readonly string[] {
  const words = text.split(/[\s"',:=]+/).filter((word) => !word.includes(".k8s.io/"));
  const isMixed = (word: string): boolean => /\d/.test(word) && /[a-z]/i.test(word);
  return [text.trim(), ...words.filter((word) => word.length >= (isMixed(word) ? 8 : 16))];
}
