// `kubeadm-ha init --from FILE` imports the hosts from another tool's file (kubespray, k0sctl or KubeOne), and tells the user which of
// that file's settings are not imported. Each tool has its own parser, and this file has what the parsers share.
import { existsSync } from "node:fs";
import path from "node:path";

import { Failure } from "../../../../config/common/failure";
import { isTree, type Tree } from "../../../../config/common/tree";
import { machineAddress } from "../../../../config/schema/values";
import { absolutePath } from "../../../../config/sources/readLocalFile";
import { targetIn, type Target, type WantedHost } from "../../../shared/setup/target";

/** What a parser has found in the other tool's file. */
export interface HostList {
  readonly hosts: readonly WantedHost[];
  /** A line for each thing that is not imported. The lines have the names of settings, but no values, which may be passwords. */
  readonly notImported: readonly string[];
  /** What is probably a mistake in the file, each with its fix. */
  readonly warnings?: readonly string[];
}

/** One map of keys and values in the other tool's file. It remembers which keys were read. The others are reported as not imported. */
export class Section {
  private readonly tree: Tree;
  private readonly read = new Set<string>();
  private readonly children: Section[] = [];

  /**
   * @param value the parsed map. A missing or null value counts as an empty map.
   * @param place where the map is, for messages: the file's name, and for a host's map also the host.
   * @param prefix the keys that lead from `place` to this map, for messages, such as `spec.`.
   */
  constructor(
    value: unknown,
    readonly place: string,
    private readonly prefix = "",
  ) {
    if (value !== undefined && value !== null && !isTree(value)) {
      throw new Failure(`${place}: ${prefix.slice(0, -1) || "it"} must have keys and values`);
    }
    this.tree = value ?? {};
  }

  /** Returns the value of a key, without counting the key as read. `null` becomes `undefined`. */
  peek(key: string): unknown {
    return this.tree[key] ?? undefined;
  }

  /** The value of the first of these keys that has one, as text. @throws Failure if it is a template, a list or a map. */
  text(...keys: readonly string[]): string | undefined {
    const key = keys.find((candidate) => (this.peek(candidate) ?? "") !== "");
    if (key === undefined) return undefined;
    this.read.add(key);
    const value = this.peek(key);
    const isPlain = ["string", "number", "boolean"].includes(typeof value);
    const text = isPlain ? String(value).trim() : "";
    // `{{` begins a template of Ansible, and `$NAME` or `${NAME}` is a variable.
    if (isPlain && !/\{\{|\$[{\w]/.test(text)) return text;
    throw new Failure(
      `${this.place}: ${this.prefix}${key} is not a plain value, and init evaluates no templates or variables`,
      "write the value itself, in a copy of the file",
    );
  }

  /** Like `text`, but the value must be a host's address in the cluster. */
  address(...keys: readonly string[]): string | undefined {
    const text = this.text(...keys);
    const problem = text === undefined ? undefined : machineAddress.safeParse(text).error;
    if (problem === undefined) return text;
    throw new Failure(`${this.place}: ${keys.join(" or ")}: ${problem.issues[0]?.message ?? ""}`);
  }

  /** The map below a key. */
  section(key: string): Section {
    this.read.add(key);
    const child = new Section(this.tree[key], this.place, `${this.prefix}${key}.`);
    this.children.push(child);
    return child;
  }

  /** The entries of a list of hosts. */
  list(key: string): Section[] {
    this.read.add(key);
    const entries = this.tree[key] ?? [];
    const name = `${this.prefix}${key}`;
    if (!Array.isArray(entries)) throw new Failure(`${this.place}: ${name} must be a list`);
    const sections = entries.map((entry, i) => new Section(entry, `${this.place}: ${name}[${i}]`));
    this.children.push(...sections);
    return sections;
  }

  /** Counts keys as read, so that they are not reported as not imported. */
  markAsRead(...keys: readonly string[]): void {
    for (const key of keys) this.read.add(key);
  }

  /** The keys that have a value and were not read, here and in the maps below. */
  get unreadKeys(): string[] {
    const keysOfThisMap = Object.keys(this.tree).filter(
      (key) => !this.read.has(key) && (this.peek(key) ?? "") !== "",
    );
    const all = [
      ...keysOfThisMap.map((key) => this.prefix + key),
      ...this.children.flatMap((child) => child.unreadKeys),
    ];
    return [...new Set(all)];
  }

  /** Builds an SSH target from values of this map. @throws Failure if they are not a valid user, host and port. */
  target(host: string | undefined, user: string | undefined, port: string | undefined): Target {
    if (host === undefined) throw new Failure(`${this.place} has no address`);
    const userPrefix = user === undefined ? "" : `${user}@`;
    const portSuffix = port === undefined ? "" : `:${port}`;
    const text = userPrefix + host + portSuffix;
    const target = targetIn(text);
    if (target !== undefined) return target;
    throw new Failure(
      `${this.place}: ${JSON.stringify(text)} is not a user, a host and a port for SSH`,
    );
  }
}

/**
 * Resolves the relative path of an SSH key. The path starts in the directory in which the other tool was run. That is probably the
 * imported file's directory or one above it, so the key is searched there.
 *
 * @param file the path of the imported file.
 * @param key the key's path as that file has it.
 * @returns the key's path from the current directory. A path that begins with `/` or `~` is returned unchanged.
 */
export function keyFileFrom(file: string, key: string | undefined): string | undefined {
  if (key === undefined || /^[/~]/.test(key)) return key;
  for (let directory = path.dirname(absolutePath(file)); ; directory = path.dirname(directory)) {
    if (existsSync(path.join(directory, key))) return path.relative(".", path.join(directory, key));
    // The root directory is its own parent. A key that was not found keeps its path.
    if (directory === path.dirname(directory)) return key;
  }
}

/** Returns the line `WHAT: KEY, KEY` for {@link HostList.notImported}, or no line if there are no keys. */
export function notImportedLine(what: string, keys: readonly string[]): string[] {
  return keys.length === 0 ? [] : [`${what}: ${[...new Set(keys)].join(", ")}`];
}
