// Collects the user's secrets, so that redact.ts can remove them from logs. redact.ts recognizes private keys by their format, but it can
// only find a password if it knows the exact text.
import type { Spec } from "../../../config/schema/spec";
import type { Addon } from "../../../config/sources/addons";
import type { ClusterState } from "../project/state";

/** The step parameter `BACKUP_SETTINGS` is a list of variables. These ones are not secret; all others are the user's credentials. */
const publicSettings = /^(RESTIC_REPOSITORY|SNAPSHOTS_\w+|REPOSITORY_DAYS)$/;

/**
 * Returns the secrets that hosts have received: the backups' credentials, the registries' logins, the Helm charts' secret values, and the
 * contents of `secretFiles`. They are read from Pulumi's state, because a program may get them from elsewhere than the stack file.
 */
export function knownSecretsIn(
  { resources }: ClusterState,
  { kubernetes }: Spec,
): readonly string[] {
  // Each step is a resource whose input `stdin` has its parameters. This returns the parameters of every step with a matching name.
  const parametersOfSteps = (resourceName: RegExp): ReadonlyMap<string, string>[] =>
    resources
      .filter(({ name }) => resourceName.test(name))
      .map(({ inputs: { stdin } }) => parseAssignments(typeof stdin === "string" ? stdin : ""));
  // A host's step `certificates` gets the backups' credentials and the control plane's files. Its `FILES` maps names to contents, for
  // both the public `kubernetes.files` and `secretFiles`. So every file that is not in `kubernetes.files` is secret.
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
  // Short values, such as `true`, are dropped, because removing them from a log would also remove much harmless text.
  return [...secrets].filter((secret) => secret.length >= 6);
}

/** Returns the charts' secret values in each form that a log may show: whole, in base64, and as single words. */
function chartSecretsIn(parameters: ReadonlyMap<string, string>): readonly string[] {
  // The step `apply-manifests` has a list of add-ons in ADDONS. The step `addons` has one object in CNI_CHART: the pod network's chart.
  // `flat` turns both into a list. `release` is only set for an add-on that is a Helm chart.
  const text = parameters.get("ADDONS") ?? parameters.get("CNI_CHART") ?? "[]";
  return [JSON.parse(text) as Addon | Addon[]]
    .flat()
    .flatMap(({ release }) => release?.secrets ?? [])
    .flatMap((value) => [Buffer.from(value).toString("base64"), ...secretWordsIn(value)]);
}

/** Returns the logins in a host's step `registries`, each in two forms: `user:password` in base64, and the plain password. */
function registryLoginsIn(parameters: ReadonlyMap<string, string>): readonly string[] {
  const decoded = (text = ""): string => Buffer.from(text, "base64").toString();
  // Each line of `FILES` describes one file for containerd, and its third word is the content in base64. A login is in the file as the
  // HTTP header value "Basic BASE64".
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
 * Returns the whole text, and each word in it that may be a password, because a log may quote only a part. A word counts if it has at least
 * 16 characters, or at least 8 with both letters and digits. API versions such as `apiserver.config.k8s.io/v1` do not count.
 */
function secretWordsIn(text: string): readonly string[] {
  const words = text.split(/[\s"',:=]+/).filter((word) => !word.includes(".k8s.io/"));
  const isMixed = (word: string): boolean => /\d/.test(word) && /[a-z]/i.test(word);
  return [text.trim(), ...words.filter((word) => word.length >= (isMixed(word) ? 8 : 16))];
}
