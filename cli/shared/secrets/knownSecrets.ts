// Collects the user's secrets, so that redact.ts can remove them from logs. Unlike keys, passwords cannot be recognized by their looks.
import type { Spec } from "../../../config/schema/spec";
import type { Addon } from "../../../config/sources/addons";
import type { ClusterState } from "../project/state";

/** The variables in the parameter `BACKUP_SETTINGS` that are not among the user's credentials, and not secret. */
const publicSettings = /^(RESTIC_REPOSITORY|SNAPSHOTS_\w+|REPOSITORY_DAYS)$/;

/**
 * Returns the secrets that hosts have received: the backups' credentials, the registries' logins, the charts' secret values, and what may
 * be secret in `secretFiles`. They are read from the steps' inputs in Pulumi's state, which has them wherever the program got them from.
 */
export function knownSecretsIn(
  { resources }: ClusterState,
  { kubernetes }: Spec,
): readonly string[] {
  const parametersOfSteps = (resourceName: RegExp): ReadonlyMap<string, string>[] =>
    resources
      .filter(({ name }) => resourceName.test(name))
      .map(({ inputs: { stdin } }) => parseAssignments(typeof stdin === "string" ? stdin : ""));
  // A host's step `certificates` has the backups' credentials, and the files for the control plane. `FILES` mixes the public
  // `kubernetes.files` with `secretFiles`, so every file that is not among the public ones is secret.
  const backupAndFileSecrets = parametersOfSteps(/-certificates$/).flatMap((parameters) => {
    const credentials = [...parseAssignments(parameters.get("BACKUP_SETTINGS") ?? "")];
    const files = JSON.parse(parameters.get("FILES") ?? "{}") as Record<string, string>;
    return [
      ...credentials.flatMap(([name, value]) => (publicSettings.test(name) ? [] : [value])),
      ...Object.entries(files).flatMap(([name, text]) =>
        Object.hasOwn(kubernetes.files, name) ? [] : secretWordsIn(text),
      ),
    ];
  });
  const logins = parametersOfSteps(/-registries$/).flatMap(registryLoginsIn);
  const chartSecrets = parametersOfSteps(/-(addons|apply-manifests)$/).flatMap(chartSecretsIn);
  const secrets = new Set([...backupAndFileSecrets, ...logins, ...chartSecrets]);
  // A shorter text, such as `true`, would also match much that is not secret.
  return [...secrets].filter((secret) => secret.length >= 6);
}

/** Returns the charts' secret values in each form that a log may show: whole, in base64, and as single words. */
function chartSecretsIn(parameters: ReadonlyMap<string, string>): readonly string[] {
  // The step `apply-manifests` has a list of add-ons, and the step `addons` has the single chart of the pod network.
  const text = parameters.get("ADDONS") ?? parameters.get("CNI_CHART") ?? "[]";
  return [JSON.parse(text) as Addon | Addon[]]
    .flat()
    .flatMap(({ release }) => release?.secrets ?? [])
    .flatMap((value) => [Buffer.from(value).toString("base64"), ...secretWordsIn(value)]);
}

/** Returns the logins in the files of the step `configure-registries`: `user:password` in base64, and the plain password. */
function registryLoginsIn(parameters: ReadonlyMap<string, string>): readonly string[] {
  const decoded = (text = ""): string => Buffer.from(text, "base64").toString();
  // Each line of `FILES` describes one file, whose content is the third word, in base64.
  const files = (parameters.get("FILES") ?? "").split("\n").map((line) => line.split(" ")[2]);
  return files
    .flatMap((file) => [...decoded(file).matchAll(/"Basic (.+)"/g)])
    .flatMap(([, login = ""]) => [login, decoded(login).replace(/^[^:]*:/, "")]);
}

/** Reads lines such as `NAME='value'`, which components/text/assignments.ts has written. */
function parseAssignments(text: string): ReadonlyMap<string, string> {
  // In a shell's single quotes, a quote is written as '\''.
  const matches = [...text.matchAll(/^(\w+)='([^']*(?:'\\''[^']*)*)'$/gm)];
  return new Map(
    matches.map(([, name = "", value = ""]) => [name, value.replaceAll(`'\\''`, "'")]),
  );
}

/**
 * Returns a whole text, and those of its words that may be passwords: from 8 characters on if they mix letters and digits, and otherwise
 * from 16 on. API names with `.k8s.io/` do not count.
 */
function secretWordsIn(text: string): readonly string[] {
  const words = text.split(/[\s"',:=]+/).filter((word) => !word.includes(".k8s.io/"));
  const isMixed = (word: string): boolean => /\d/.test(word) && /[a-z]/i.test(word);
  return [text.trim(), ...words.filter((word) => word.length >= (isMixed(word) ? 8 : 16))];
}
