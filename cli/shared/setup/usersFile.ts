// Reads the files that a user passes to the commands for setting up a stack, such as `--settings FILE` or an Ansible inventory.
import { parseAllDocuments } from "yaml";

import { Failure } from "../../../config/common/failure";
import { documentValue } from "../../../config/common/yamlDocument";
import { readLocalFile, whyUnreadable } from "../../../config/sources/readLocalFile";

/** Returns a file's text, with Unix line endings. @throws Failure if the file cannot be read. */
export function readUsersFile(file: string): string {
  const text = readLocalFile(file);
  if (text === undefined) throw new Failure(whyUnreadable(file) ?? `cannot read the file ${file}`);
  return text.replace(/\r\n?/g, "\n");
}

/**
 * The values of a YAML text's documents, without the empty ones. Tags such as Ansible's `!vault` are ignored.
 *
 * @param source the text's name in messages. Messages do not quote the text, which may contain passwords.
 * @throws Failure
 */
export function parseYamlDocuments(text: string, source: string): unknown[] {
  const values = parseAllDocuments(text, { merge: true, logLevel: "silent" }).map((document) => {
    try {
      const [error] = document.errors;
      if (error !== undefined) throw error;
      return documentValue(document);
    } catch (error) {
      const [reason = ""] = (error as Error).message.split(/:?\n/);
      throw new Failure(`${source} is not valid YAML: ${reason}`);
    }
  });
  return values.filter((value) => value !== null);
}

/** The value of a YAML text with one document; `null` if the text is empty. */
export function parseYaml(text: string, source: string): unknown {
  const [value = null, ...more] = parseYamlDocuments(text, source);
  if (more.length === 0) return value;
  throw new Failure(`${source} has several YAML documents`, "remove the lines `---`");
}
