import { readFileSync, statSync } from "node:fs";

import { isMap, isSeq, parseDocument, type Document, type YAMLMap } from "yaml";

import { Failure } from "../failure";
import { writePrivateFile } from "../privateFile";
import { lists, type Fields, type List } from "./entries";

/** A user's kubeconfig, which keeps its comments and all that is not changed. */
export class KubeconfigFile {
  private readonly document: Document;
  private readonly isJson: boolean;
  private isChanged = false;

  /** A file that does not exist is like an empty one. @throws Failure if it is no kubeconfig. */
  constructor(readonly path: string) {
    const found = statSync(path, { throwIfNoEntry: false });
    const text = found?.isFile() === true ? readFileSync(path, "utf8") : "";
    this.isJson = /^\s*\{\s*"/.test(text);
    // kubectl reads YAML 1.1, in which a name such as `no` needs quotes.
    this.document = parseDocument(text, { version: "1.1" });
    // The parser's message quotes the line, which may have a key.
    const [error] = this.document.errors;
    if (error !== undefined)
      throw this.invalid(`line ${error.linePos?.[0].line ?? 1} is not valid YAML`);
    if (this.document.toJS() === null) {
      this.document.contents = this.document.createNode({ apiVersion: "v1", kind: "Config" });
    }
    if (!isMap(this.document.contents) || (this.document.get("kind") ?? "Config") !== "Config") {
      throw this.invalid("it is no kubeconfig");
    }
    for (const list of Object.keys(lists)) {
      const entries = this.document.get(list) ?? undefined;
      if (entries !== undefined && !isSeq(entries)) throw this.invalid(`${list} is not a list`);
    }
  }

  /** The fields of an entry; `undefined` if there is none with this name. */
  find(list: List, name: string): Fields | undefined {
    const all = this.document.toJS() as Partial<Record<List, (Fields | null)[] | null>>;
    const entry = all[list]?.find((one) => one?.["name"] === name);
    return entry === undefined ? undefined : ((entry?.[lists[list]] ?? {}) as Fields);
  }

  /** Adds an entry, or sets these fields of the one that has this name. */
  set(list: List, name: string, fields: Fields): void {
    const { document } = this;
    if (!isSeq(document.get(list))) document.set(list, document.createNode([]));
    const entries = document.get(list);
    if (!isSeq(entries)) return;
    const entry = entries.items.find(
      (one): one is YAMLMap => isMap(one) && one.get("name") === name,
    );
    if (entry === undefined) {
      if (entries.items.length === 0) entries.flow = false;
      entries.add(document.createNode({ name, [lists[list]]: fields }));
    } else {
      for (const [key, value] of Object.entries(fields)) entry.setIn([lists[list], key], value);
    }
    this.isChanged = true;
  }

  /** Empty if the file names none. */
  get currentContext(): string {
    const name = this.document.get("current-context");
    return typeof name === "string" ? name : "";
  }

  set currentContext(name: string) {
    this.isChanged ||= name !== this.currentContext;
    this.document.set("current-context", name);
  }

  /** Writes the file if it was changed. */
  save(): void {
    if (!this.isChanged) return;
    const text = this.isJson
      ? `${JSON.stringify(this.document, undefined, 2)}\n`
      : this.document.toString({ lineWidth: 0, indentSeq: false });
    writePrivateFile(this.path, text);
  }

  private invalid(why: string): Failure {
    return new Failure(
      `${this.path}: ${why}; nothing was changed\n  fix: repair the file, or name another one in $KUBECONFIG`,
    );
  }
}
