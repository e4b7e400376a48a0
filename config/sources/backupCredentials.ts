// Parses and checks the secret `backupCredentials`, a .env file with restic's password and keys for the repository of etcd's backups.
import type { Problem } from "../common/problem";
import { setSecretCommand } from "../common/setSecret";
import type { Spec } from "../schema/spec";

/** Environment variables for restic, by name. All values are secret. */
export type BackupCredentials = Readonly<Record<string, string>>;

/**
 * Matches every line of a .env file, with four groups: name, quote character, quoted text, and the rest of the line.
 * - `A="x" # note` gives the name A, the quoted text x, and the rest ` # note`. A quoted text may span lines.
 * - `export A=x` gives the name A, and the value x as the rest.
 * - A comment, an empty line or a malformed line has no name, and is all rest.
 */
const entryPattern =
  /^(?:[ \t]*(?:export[ \t]+)?([A-Za-z_]\w*)[ \t]*=(?:[ \t]*(["'`])([^]*?)\2)?)?(.*)$/gm;

/** Parses a .env file. Node's `parseEnv` is no option: it silently ends a value at a `#` or an inner quote, and skips unreadable lines. */
function parseEnvFile(secret = ""): { credentials: BackupCredentials; mistakes: string[] } {
  // Windows' editors add a byte order mark and carriage returns.
  const text = secret.replace(/^\uFEFF|\r/g, "");
  const values = new Map<string, string>();
  const mistakes: string[] = [];
  for (const match of text.matchAll(entryPattern)) {
    const [, name, quote, quoted, rest = ""] = match;
    const isRestBlank = /^\s*(#|$)/.test(rest);
    if (name === undefined) {
      // A malformed line is only reported if nothing was reported before. A long key without quotes would otherwise give many mistakes.
      if (isRestBlank || mistakes.length > 0) continue;
      const line = text.slice(0, match.index).split("\n").length;
      mistakes.push(`line ${line} is not NAME=value; put a value of several lines in quotes`);
    } else if (quoted === undefined) {
      values.set(name, rest.replace(/[ \t]#.*/, "").trim());
    } else {
      // In double quotes, \n stands for a line break, because SSH keys are often written on one line. restic's password is exempt, because
      // it must stay exactly as the user has saved it.
      const hasEscapes = quote === '"' && name !== "RESTIC_PASSWORD";
      values.set(name, hasEscapes ? quoted.replaceAll("\\n", "\n") : quoted);
      // Only a comment may follow the closing quote.
      if (isRestBlank) continue;
      mistakes.push(
        `${name} goes on after its closing quote; put it in another kind of quotes (", ' or \`), but if backups have worked with this line, keep only the part before that quote: the rest was never used`,
      );
    }
  }
  return { credentials: Object.fromEntries(values), mistakes };
}

/**
 * Reads the secret `backupCredentials`: lines `NAME=value`, as in a .env file. A `#` only begins a comment at the start of a line,
 * after a space, or after a closing quote. The names are restic's own, such as RESTIC_PASSWORD and AWS_ACCESS_KEY_ID;
 * SFTP_PRIVATE_KEY is the SSH key for an SFTP server.
 */
export function parseBackupCredentials(text: string | undefined): BackupCredentials {
  return parseEnvFile(text).credentials;
}

/** Reports the mistakes in the secret's `text`, and the credentials that the repository needs and lacks. No message shows a value. */
export function backupCredentialsProblems(
  { repository, enabled }: Spec["backup"],
  text: string | undefined,
): Problem[] {
  if (!enabled) return [];
  const path = "backup.repository";
  const { credentials, mistakes } = parseEnvFile(text);
  const repositoryInSecret = credentials["RESTIC_REPOSITORY"];
  if (repositoryInSecret !== undefined && repositoryInSecret !== repository) {
    const message =
      "RESTIC_REPOSITORY in the secret backupCredentials has no effect; name the repository here, and remove that line";
    return [{ path, message }];
  }
  // Without a repository, the backups stay on the hosts, and need no credentials.
  if (repository === undefined) return [];
  const needed = ["RESTIC_PASSWORD"];
  if (repository.startsWith("sftp:")) needed.push("SFTP_PRIVATE_KEY");
  const missing = needed.filter((name) => !credentials[name]);
  if (missing.length === 0 && mistakes.length === 0) return [];
  const problem =
    mistakes.length > 0
      ? `in the secret backupCredentials, ${mistakes.join("; ")}`
      : `needs ${missing.join(" and ")} in the secret backupCredentials`;
  const message = `${problem}; write a file with lines such as RESTIC_PASSWORD="…", and run ${setSecretCommand("backupCredentials < FILE")}`;
  return [{ path, message }];
}
