// What the readers for `kubeadm-ha init --from FILE` share. They import the hosts from another tool's file (kubespray, k0sctl or KubeOne),
// and tell the user which of its settings are not imported.
import { existsSync } from "node:fs";
import path from "node:path";

import { Failure } from "../../../../config/common/failure";
import { isTree, type Tree } from "../../../../config/common/tree";
import { machineAddress } from "../../../../config/schema/values";
import { absolutePath } from "../../../../config/sources/readLocalFile";
import { targetIn, type Target, type WantedHost } from "../../../shared/setup/target";

/** What another tool's file says. */
export interface HostList {
  readonly hosts: readonly WantedHost[];
  /** A line for each thing that is not imported. The lines have the names of settings, but no values, which may be passwords. */
  readonly notImported: readonly string[];
  /** What is probably a mistake in the file, each with its fix. */
  readonly warnings?: readonly string[];
}

/** One map in such a file. It remembers which keys were read, so that the others can be reported as not imported. */
export class Section {
  private readonly tree: Tree;
  private readonly read = new Set<string>();
  private readonly children: Section[] = [];

  /**
   * @param place the file and the host, for messages.
   * @param prefix the path of this map, for messages, such as `spec.`.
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

  /** The value of a key, without counting it as imported. */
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

  /** Counts keys as imported. */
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
 * Resolves the relative path of an SSH key. The other tool was run in the imported file's directory or above it, so we look there.
 *
 * @param file the imported file.
 */
export function keyFileFrom(file: string, key: string | undefined): string | undefined {
  if (key === undefined || /^[/~]/.test(key)) return key;
  for (let directory = path.dirname(absolutePath(file)); ; directory = path.dirname(directory)) {
    if (existsSync(path.join(directory, key))) return path.relative(".", path.join(directory, key));
    // The root directory is its own parent. A key that was not found keeps its path.
    if (directory === path.dirname(directory)) return key;
  }
}

/** The line that lists keys which are not imported; no line if there are none. */
export function notImportedLine(what: string, keys: readonly string[]): string[] {
  return keys.length === 0 ? [] : [`${what}: ${[...new Set(keys)].join(", ")}`];
}
