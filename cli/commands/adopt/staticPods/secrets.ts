// Replaces what looks like a secret in the user's static pods with a placeholder, such as {{secret.pod-keepalived.conf-1}}.
// `kubeadm-ha adopt` stores the values in the stack's secret `secretFiles`, so that the stack file has none in plain text.
import { posix } from "node:path";

import { redactor } from "../../../shared/secrets/redact";

/** Replaces whatever looks like a secret in a text. */
const redact = redactor([]);

/** The name of a container's variable whose value is secret. kube-vip's list of BGP peers has their passwords. */
const secretVariable = /\bname"?: *["']?\w*(pass(word|wd)?|secret|token|bgp_peers)["',]*\s*$/i;

/** Collects the secrets of all static pods. Equal secrets share one name. */
export class PodSecrets {
  /** The placeholders' names, by the secret's text. */
  private readonly names = new Map<string, string>();

  /** A file's text with placeholders for its secrets. */
  hide(path: string, text: string): string {
    return text
      .split("\n")
      .map((line, i, lines) => {
        const range = secretIn(line, lines[i - 1] ?? "", lines[i + 1] ?? "");
        if (range === undefined) return line;
        const [start, end] = range;
        return (
          line.slice(0, start) + this.placeholder(path, line.slice(start, end)) + line.slice(end)
        );
      })
      .join("\n");
  }

  /** The text of a file that a pod mounts, with placeholders for its secrets. The file may be a key as a whole. */
  hideInFile(path: string, text: string): string {
    return text.includes("PRIVATE KEY") ? this.placeholder(path, text) : this.hide(path, text);
  }

  /** The entries for `secretFiles`. */
  get entries(): Readonly<Record<string, string>> {
    return Object.fromEntries([...this.names].map(([secret, name]) => [name, secret]));
  }

  private placeholder(path: string, secret: string): string {
    const file = posix
      .basename(path)
      .replace(/[^\w.-]/g, "-")
      .slice(-70);
    const name = this.names.get(secret) ?? `pod-${file}-${this.names.size + 1}`;
    this.names.set(secret, name);
    return `{{secret.${name}}}`;
  }
}

/** Where the secret in a line begins and ends; `undefined` if the line has none. */
function secretIn(
  line: string,
  previousLine: string,
  nextLine: string,
): readonly [number, number] | undefined {
  // A container's variable has the lines `name: X` and `value: Y`. The name is the second line if the item begins with `- value:`.
  const [, prefix = "", value = ""] =
    /^(\s*(?:- )?"?value"?: *["']?)(.*?)["']?,?\s*$/.exec(line) ?? [];
  const nameLine = prefix.includes("-") ? nextLine : previousLine;
  if (value !== "" && secretVariable.test(nameLine))
    return [prefix.length, prefix.length + value.length];
  // An image's digest looks like a key.
  const redacted = /\bimage"?:/.test(line) ? line : redact(line);
  if (redacted === line) return undefined;
  // The secret is what lies between the common beginning and the common end of the line and its redacted form.
  let start = 0;
  let suffixLength = 0;
  while (start < line.length && line[start] === redacted[start]) start++;
  while (
    start + suffixLength < line.length &&
    line.at(-1 - suffixLength) === redacted.at(-1 - suffixLength)
  )
    suffixLength++;
  // The redactor keeps the first 12 digits of a hexadecimal key, which belong to the secret too.
  start -= /[0-9a-f]{12}$/i.exec(line.slice(0, start))?.[0].length ?? 0;
  return start < line.length - suffixLength ? [start, line.length - suffixLength] : undefined;
}
