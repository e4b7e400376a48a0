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
  /** What is not taken over, a line each. They have the names of settings, but no values: those may be passwords. */
  readonly left: readonly string[];
  /** What is probably a mistake in the file, each with its fix. */
  readonly warnings?: readonly string[];
}

/** A part of such a file. It remembers which keys were read, so the others can be named. */
export class Section {
  private readonly tree: Tree;
  private readonly read = new Set<string>();
  private readonly children: Section[] = [];

  /**
   * @param place the file and the host, for messages.
   * @param prefix what stands in front of its keys.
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

  /** The value of a key, without counting it as taken over. */
  peek(key: string): unknown {
    return this.tree[key] ?? undefined;
  }

  /** The first of some keys that has a value, as text. @throws Failure if it is a template or has parts. */
  text(...keys: readonly string[]): string | undefined {
    const key = keys.find((candidate) => (this.peek(candidate) ?? "") !== "");
    if (key === undefined) return undefined;
    this.read.add(key);
    const value = this.peek(key);
    const isPlain = ["string", "number", "boolean"].includes(typeof value);
    const text = isPlain ? String(value).trim() : "";
    if (isPlain && !/\{\{|\$[{\w]/.test(text)) return text;
    throw new Failure(
      `${this.place}: ${this.prefix}${key} is not a plain value, and init evaluates no templates or variables`,
      "write the value itself, in a copy of the file",
    );
  }

  /** The first of some keys that has a value, as a cluster address. */
  address(...keys: readonly string[]): string | undefined {
    const text = this.text(...keys);
    const problem = text === undefined ? undefined : machineAddress.safeParse(text).error;
    if (problem === undefined) return text;
    throw new Failure(`${this.place}: ${keys.join(" or ")}: ${problem.issues[0]?.message ?? ""}`);
  }

  /** A part below a key. */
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

  /** Counts keys as taken over. */
  use(...keys: readonly string[]): void {
    for (const key of keys) this.read.add(key);
  }

  /** The keys that have a value and were not read, with those of its parts. */
  get unread(): string[] {
    const unreadKeys = Object.keys(this.tree).filter(
      (key) => !this.read.has(key) && (this.peek(key) ?? "") !== "",
    );
    const all = [
      ...unreadKeys.map((key) => this.prefix + key),
      ...this.children.flatMap((child) => child.unread),
    ];
    return [...new Set(all)];
  }

  /** A login from values of this part. @throws Failure if they make none. */
  target(host: string | undefined, user: string | undefined, port: string | undefined): Target {
    if (host === undefined) throw new Failure(`${this.place} has no address`);
    const text = `${user === undefined ? "" : `${user}@`}${host}${port === undefined ? "" : `:${port}`}`;
    const target = targetIn(text);
    if (target !== undefined) return target;
    throw new Failure(
      `${this.place}: ${JSON.stringify(text)} is not a user, a host and a port for SSH`,
    );
  }
}

/**
 * Where a key file is that another file names. Its tool was run in that file's folder, or in one above it.
 *
 * @param file the one that names it.
 */
export function keyFileFrom(file: string, key: string | undefined): string | undefined {
  if (key === undefined || /^[/~]/.test(key)) return key;
  for (let directory = path.dirname(absolutePath(file)); ; directory = path.dirname(directory)) {
    if (existsSync(path.join(directory, key))) return path.relative(".", path.join(directory, key));
    if (directory === path.dirname(directory)) return key;
  }
}

/** The line about keys that are not taken over; none without keys. */
export function lineAbout(what: string, keys: readonly string[]): string[] {
  return keys.length === 0 ? [] : [`${what}: ${[...new Set(keys)].join(", ")}`];
}
