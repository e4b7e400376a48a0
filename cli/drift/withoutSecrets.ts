import { redactor } from "../support/redact";

/**
 * A diff without what looks like a secret. The stack puts none into the files whose diffs are shown, but a manual change may have: a
 * password for HAProxy's statistics, for example, or for a registry.
 *
 * @param secrets those that the stack knows.
 */
export function withoutSecrets(diff: string, secrets: readonly string[]): string {
  const redact = redactor(secrets);
  const lines = diff
    // Settings are recognized by the beginning of their line, which follows the diff's own column.
    .replace(/(?<=^.).+/gm, (line) => redact(line))
    // The name of a container's variable is in another line, which the diff may not have.
    .replace(/^(.\s*(?:- )?value: ).*/gm, "$1[redacted]");
  // A key has several lines.
  return redact(lines);
}
