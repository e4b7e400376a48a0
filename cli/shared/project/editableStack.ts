// The stack file of the commands that edit it and then run Pulumi: `upgrade`, `replace` and `restore`.
import {
  chmodSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { Failure } from "../../../config/common/failure";
import { editedText, yamlOf, type Change } from "./editedText";

/** A stack file that is edited by a command, and by nobody else meanwhile. */
export class EditableStackFile {
  private text: string;

  /** @param project the name of the Pulumi project. */
  constructor(
    readonly file: string,
    private readonly project: string,
  ) {
    this.text = readFileSync(file, "utf8");
  }

  /** Lets `use` work on a temporary copy that has these changes. */
  async withDraft<T>(changes: readonly Change[], use: (file: string) => Promise<T>): Promise<T> {
    const directory = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-"));
    const draft = path.join(directory, path.basename(this.file));
    try {
      writeFileSync(draft, this.textWith(changes));
      return await use(draft);
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
  }

  /**
   * Writes the changes. The file is replaced atomically, so that an interruption cannot leave half of it.
   *
   * @throws Failure if somebody has changed the file. The command would apply a change that its plan has not shown.
   */
  apply(changes: readonly Change[]): void {
    if (readFileSync(this.file, "utf8") !== this.text) {
      throw new Failure(`${this.file} has changed since the plan was shown`, {
        fix: "run this command again, which shows the plan for the changed file",
      });
    }
    this.text = this.textWith(changes);
    const target = realpathSync(this.file);
    const draft = `${target}.new`;
    writeFileSync(draft, this.text, { mode: 0o600, flush: true });
    chmodSync(draft, statSync(target).mode);
    renameSync(draft, target);
  }

  private textWith(changes: readonly Change[]): string {
    const isUtf8 = !this.text.includes("\uFFFD");
    const edited = isUtf8 ? editedText(this.text, this.project, changes) : undefined;
    if (edited !== undefined) return edited;
    throw new Failure(
      `${this.file} does not have these settings as plain values in UTF-8, so this command cannot change them:\n${changeLines(changes)}`,
      "write them into that file, below `config`, without YAML's anchors and aliases",
    );
  }
}

/** Says what changes, on an indented line each. */
export function changeLines(changes: readonly Change[], textOf: typeof yamlOf = yamlOf): string {
  const lineOf = ({ path: keys, value }: Change): string =>
    value === undefined ? `  remove ${keys.join(".")}` : `  ${keys.join(".")}: ${textOf(value)}`;
  return changes.map(lineOf).join("\n");
}
