// Replaces what looks like a secret in the user's static pods with a placeholder, such as {{secret.pod-keepalived.conf-1}}.
// `kubeadm-ha adopt` stores the values in the stack's secret `secretFiles`, so that the stack file has none in plain text.
import { posix } from "node:path";

import { redactor } from "../../../shared/secrets/redact";

/** Replaces whatever looks like a secret in a text. */
const redact = redactor([]);

/** Matches the line `name: X` of an environment variable whose value is secret. kube-vip's `bgp_peers` has the peers' passwords. */
const secretVariable = /\bname"?: *["']?\w*(pass(word|wd)?|secret|token|bgp_peers)["',]*\s*$/i;

/** Collects the secrets of all static pods. Equal secrets share one name. */
export class PodSecrets {
  /** The placeholders' names, by the secret's text. */
  private readonly names = new Map<string, string>();

  /** Returns a text with placeholders for its secrets, at most one in each line. The file's `path` only serves to name them. */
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

  /** Like `hide`, for a file that a pod mounts. If the file has a private key, one placeholder replaces its whole text. */
  hideInFile(path: string, text: string): string {
    return text.includes("PRIVATE KEY") ? this.placeholder(path, text) : this.hide(path, text);
  }

  /** The entries for `secretFiles`. */
  get entries(): Readonly<Record<string, string>> {
    return Object.fromEntries([...this.names].map(([secret, name]) => [name, secret]));
  }

  /** Stores a secret, and returns its placeholder. The file's name is cut, since a name in `secretFiles` has at most 100 characters. */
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
  // An environment variable has the lines `name: X` and `value: Y`, in either order. If this line is `- value: Y`, it begins the list item,
  // and the name is on the next line. `prefix` is all that stands before Y.
  const [, prefix = "", value = ""] =
    /^(\s*(?:- )?"?value"?: *["']?)(.*?)["']?,?\s*$/.exec(line) ?? [];
  const nameLine = prefix.includes("-") ? nextLine : previousLine;
  if (value !== "" && secretVariable.test(nameLine))
    return [prefix.length, prefix.length + value.length];
  // A line with an image is not redacted, because the image's digest would be mistaken for a key.
  const redacted = /\bimage"?:/.test(line) ? line : redact(line);
  if (redacted === line) return undefined;
  // `redact` does not say what it has replaced. So skip what both lines share at their beginning and at their end: the rest is the secret.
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
