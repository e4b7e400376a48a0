// Edits one of the user's kubeconfig files for `kubeadm-ha kubeconfig --merge`.
import { readFileSync, statSync } from "node:fs";

import { isMap, isScalar, isSeq, parseDocument, YAMLMap, type Document, type Pair } from "yaml";

import { Failure } from "../../../config/common/failure";
import { jsonText } from "../../../config/common/json";
import { ExcessiveAliases } from "../../../config/common/yaml";
import { documentValue } from "../../../config/common/yamlDocument";
import { encodingOf } from "../../../config/sources/readLocalFile";
import { writePrivateFile } from "../../shared/project/privateFile";
import { lists, type Fields, type List } from "./entries";

/**
 * A user's kubeconfig, edited so that its comments and its other contents stay. Like kubectl, this class reads only the first YAML
 * document, and only the last value of a repeated key.
 */
export class KubeconfigFile {
  private readonly document: Document;
  private readonly top: YAMLMap;
  /** The text after the first document. kubectl ignores it, but it may have the only copy of a credential. */
  private readonly rest: string;
  private readonly isJson: boolean;
  private isChanged = false;

  /** A file that does not exist is treated as empty. @throws Failure if the file is not a kubeconfig. */
  constructor(readonly path: string) {
    const text = this.read();
    this.isJson = /^\s*\{\s*"/.test(text);
    // kubectl reads YAML 1.1, in which a name such as `no` needs quotes.
    this.document = parseDocument(text, { version: "1.1", uniqueKeys: false });
    const { errors, range } = this.document;
    // The parser reports a second document as an error, but kubectl accepts it. `range[2]` is the offset at which the first document ends.
    const hasMoreDocuments = errors.some(({ code }) => code === "MULTIPLE_DOCS");
    this.document.errors = errors.filter(({ code }) => code !== "MULTIPLE_DOCS");
    this.rest = hasMoreDocuments ? text.slice(range?.[2]) : "";
    // Only the error's line number is shown. The parser's message quotes the line, which may have a private key.
    const [error] = this.document.errors;
    if (error !== undefined)
      throw this.invalid(`line ${error.linePos?.[0].line ?? 1} is not valid YAML`);
    // An empty file becomes a kubeconfig without entries.
    if (this.value() === null) {
      this.document.contents = this.document.createNode({ apiVersion: "v1", kind: "Config" });
    }
    const top = this.document.contents;
    if (!isMap(top) || (valueIn(top, "kind") ?? "Config") !== "Config") {
      throw this.invalid("it is no kubeconfig");
    }
    this.top = top;
    for (const list of Object.keys(lists)) {
      const entries = valueIn(top, list) ?? undefined;
      if (entries !== undefined && !isSeq(entries)) throw this.invalid(`${list} is not a list`);
    }
  }

  /** The fields of an entry; `undefined` if there is none with this name. */
  find(list: List, name: string): Fields | undefined {
    const kubeconfig = this.value() as Partial<Record<List, (Fields | null)[] | null>>;
    const entry = kubeconfig[list]?.find((candidate) => candidate?.["name"] === name);
    if (!entry) return undefined;
    const fieldsKey = lists[list];
    return (entry[fieldsKey] ?? {}) as Fields;
  }

  /** Adds an entry, or sets these fields of the existing entry with this name. */
  set(list: List, name: string, fields: Fields): void {
    const { document, top } = this;
    if (!isSeq(valueIn(top, list))) setIn(top, list, document.createNode([]));
    const entries = valueIn(top, list);
    // The list exists now. This check only tells TypeScript so.
    if (!isSeq(entries)) return;
    const entry = entries.items.find(
      (item): item is YAMLMap => isMap(item) && valueIn(item, "name") === name,
    );
    if (entry === undefined) {
      // An empty list, `[]`, becomes a list with a line for each entry.
      if (entries.items.length === 0) entries.flow = false;
      entries.add(document.createNode({ name, [lists[list]]: fields }));
    } else {
      const existing = valueIn(entry, lists[list]);
      const fieldMap = isMap(existing) ? existing : new YAMLMap();
      setIn(entry, lists[list], fieldMap);
      for (const [key, value] of Object.entries(fields)) setIn(fieldMap, key, value);
    }
    this.isChanged = true;
  }

  /** The name of the current context; empty if the file names none. */
  get currentContext(): string {
    const name = valueIn(this.top, "current-context");
    return typeof name === "string" ? name : "";
  }

  set currentContext(name: string) {
    this.isChanged ||= name !== this.currentContext;
    setIn(this.top, "current-context", name);
  }

  /** Writes the file if it was changed. */
  save(): void {
    if (!this.isChanged) return;
    const text = this.isJson
      ? jsonText(this.document)
      : this.document.toString({ lineWidth: 0, indentSeq: false });
    writePrivateFile(this.path, text + this.rest);
  }

  /** Returns the document as plain objects and arrays. This resolves YAML's aliases (`*name`), which can fail. */
  private value(): unknown {
    try {
      return documentValue(this.document);
    } catch (error) {
      // The library's message is not shown, because it quotes the alias. An unquoted password that begins with `*` is read as an alias.
      throw this.invalid(
        error instanceof ExcessiveAliases ? error.reason : "an alias is not valid",
      );
    }
  }

  private read(): string {
    if (statSync(this.path, { throwIfNoEntry: false })?.isFile() !== true) return "";
    const bytes = readFileSync(this.path);
    try {
      const text = new TextDecoder(encodingOf(bytes), { fatal: true }).decode(bytes);
      return text.replace(/\r\n?/g, "\n");
    } catch {
      throw this.invalid("its encoding is neither UTF-8 nor UTF-16");
    }
  }

  private invalid(why: string): Failure {
    return new Failure(`${this.path}: ${why}; nothing was changed`, {
      fix: "repair the file, or name another one in $KUBECONFIG",
    });
  }
}

/** Finds the last occurrence of a key. The library's own `get` and `set` would take the first. */
function lastPair(map: YAMLMap, name: string): Pair | undefined {
  return map.items.findLast(({ key }) => (isScalar(key) ? key.value : key) === name);
}

function valueIn(map: YAMLMap, key: string): unknown {
  const value = lastPair(map, key)?.value;
  return isScalar(value) ? value.value : value;
}

/** Sets a key. A scalar is changed in place, so that it keeps its comment. */
function setIn(map: YAMLMap, key: string, value: unknown): void {
  const pair = lastPair(map, key);
  if (pair === undefined) map.set(key, value);
  else if (isScalar(pair.value) && typeof value === "string") pair.value.value = value;
  else pair.value = value;
}
