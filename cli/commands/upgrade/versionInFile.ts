// Changes `kubernetes.version` in a stack file for `kubeadm-ha upgrade`, and no other character. `pulumi config set` would reformat the
// whole file.
import {
  chmodSync,
  readFileSync,
  realpathSync,
  renameSync,
  statSync,
  writeFileSync,
} from "node:fs";

import { isMap, isScalar, parseAllDocuments } from "yaml";

import { Failure } from "../../../config/common/failure";
import { settingOf } from "../../../config/sources/stackText";

/** A stack file whose version can be changed. */
export class VersionInFile {
  /** The text before and after the version. */
  private readonly around: readonly [string, string];

  /**
   * @param file the stack file's path.
   * @param project the name of the Pulumi project.
   * @throws Failure unless the version is a plain value in the file itself.
   */
  constructor(
    private readonly file: string,
    private readonly project: string,
  ) {
    this.around = this.read();
  }

  /** The file's text with another version. */
  textWith(version: string): string {
    return this.around.join(version);
  }

  /**
   * Writes the version. The file is replaced atomically, so that an interruption cannot leave half of it.
   *
   * @throws Failure if the rest of the file has changed since this object was created. The upgrade has shown its plan by then, and would
   *   apply a change that the user has not seen.
   */
  set(version: string): void {
    if (this.read().some((part, i) => part !== this.around[i])) {
      throw new Failure(`${this.file} has changed since the route was shown`, {
        fix: "run this command again, which shows the plan for the changed file",
      });
    }
    const target = realpathSync(this.file);
    const draft = `${target}.new`;
    writeFileSync(draft, this.textWith(version), { mode: 0o600, flush: true });
    chmodSync(draft, statSync(target).mode);
    renameSync(draft, target);
  }

  /** Reads the file, and returns its text before and after the version. Quotes around the version stay in those two parts. */
  private read(): readonly [string, string] {
    const text = readFileSync(this.file, "utf8");
    // With `true`, `get` returns the YAML node, whose `range` is its position in the text, and not just its value.
    const config = parseAllDocuments(text)[0]?.get("config", true);
    // Pulumi allows the project's name before a key, as in `myproject:kubernetes`. `settingOf` removes that prefix.
    const section = (isMap(config) ? config.items : []).find(
      ({ key }) => isScalar(key) && settingOf(String(key.value), this.project) === "kubernetes",
    )?.value;
    const version = isMap(section) ? section.get("version", true) : undefined;
    const [begin = 0, end = 0] = (isScalar(version) && version.range) || [];
    // The version may be in a pair of quotes, and may begin with a v.
    const match = /^(["']?)v?\d+\.\d+\.\d+\1$/.exec(text.slice(begin, end));
    if (match === null) {
      throw new Failure(
        `${this.file} does not have kubernetes.version as a plain value in UTF-8, so this command cannot change it`,
        "write the version into that file, below `config` and `kubernetes`",
      );
    }
    const [, quote = ""] = match;
    return [text.slice(0, begin + quote.length), text.slice(end - quote.length)];
  }
}
