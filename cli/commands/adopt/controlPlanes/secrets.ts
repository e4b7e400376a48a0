// Keeps secrets out of the plain text of the stack file that `kubeadm-ha adopt` writes. It decides which files of the control plane may
// be stored unencrypted, and reports flags, variables and patches that look like secrets.
import { isTree } from "../../../../config/common/tree";
import { redactor } from "../../../shared/secrets/redact";
import type { Report } from "../findings";
import type { Edit } from "./edits";
import type { Extra, PodEdit } from "./settings";

/** Removes whatever looks like a secret from a text. It serves as a detector here: if it changes a text, the text may have a secret. */
const redact = redactor([]);

/** Matches the line `kind:`, in YAML or JSON, of the configurations that normally have no secret, such as an audit `Policy`. */
const publicKinds =
  /^\s*\{?\s*"?kind"?: *["']?(Policy|(Admission|PodSecurity|WebhookAdmission|ResourceQuota|Authentication|Authorization|EgressSelector|Tracing|KubeScheduler|LeaderMigration)?Configuration)\b/m;

/** Matches certificates and public keys in PEM. */
const publicBlocks = /-----BEGIN (CERTIFICATE|PUBLIC KEY)-----[\w\s+/=]+-----END \1-----/g;

/** Whether a file may be stored unencrypted in the stack file. In doubt, the answer is no. */
export function isPublicFile(text: string): boolean {
  const rest = text.replace(publicBlocks, "");
  if (rest.trim() === "") return true;
  // A scheduler's configuration is of a public kind, but can have the private key for an extender in the field `keyData`.
  return publicKinds.test(rest) && !/\bkeyData\b/.test(rest) && redact(rest) === rest;
}

/** Whether the value of a flag or a variable looks like a secret. */
function looksSecret(name: string, value: string): boolean {
  // An image's digest and an OIDC client's id are public, but look random enough to be taken for keys.
  if (name === "image" || name === "oidc-client-id") return false;
  const text = `${name}=${value}`;
  return redact(text) !== text;
}

/** Returns the dotted paths of an edit's fields that look like secrets. */
function secretFieldsOf({ path, value }: Edit): readonly string[] {
  if (typeof value === "string") {
    // The field's name helps to tell a secret. It is the last key of the path, such as "image". For an environment variable it is the
    // variable's name: "TOKEN" if the path ends in env.TOKEN.value.
    const isEnvValue = path.at(-3) === "env" && path.at(-1) === "value";
    const name = path.at(isEnvValue ? -2 : -1) ?? "";
    return looksSecret(name, value) ? [path.join(".")] : [];
  }
  // A list is checked as one text, because a flag and its value may be two items of a command.
  if (Array.isArray(value))
    return secretFieldsOf({
      path,
      value: value.map((item) => (isTree(item) ? JSON.stringify(item) : String(item))).join(" "),
    });
  if (!isTree(value)) return [];
  return Object.entries(value).flatMap(([key, inner]) =>
    secretFieldsOf({ path: [...path, key], value: inner }),
  );
}

/** Reports values that look like secrets. A stack cannot encrypt a flag or a variable, so each is reported as a loss. */
export function reportSecrets(
  extras: readonly Extra[],
  edits: readonly PodEdit[],
  report: Report,
): void {
  const places = [
    ...extras
      .filter(({ name, items }) =>
        items.some(({ value }) => typeof value === "string" && looksSecret(name, value)),
      )
      .map(
        ({ component, list, name }) => `${list === "extraArgs" ? "--" : ""}${name} of ${component}`,
      ),
    ...edits.flatMap((edit) =>
      secretFieldsOf(edit).map((field) => `${field} of ${edit.component}`),
    ),
  ];
  for (const place of places) {
    report(
      "loss",
      `${place} looks like a secret, and would be plain text in the stack file and in Pulumi's state`,
      "take the secret out of the manifest, or accept that everybody who reads these files has it",
    );
  }
}
