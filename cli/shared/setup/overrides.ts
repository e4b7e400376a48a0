// Reads `--settings FILE` and `--set PATH=VALUE`, with which the user changes the stack file that a command such as `init` will write.
import type { z } from "zod";

import { merge } from "../../../components/text/merge";
import { Failure } from "../../../config/common/failure";
import { isTree, valueAt, type Tree } from "../../../config/common/tree";
import { secretKeys } from "../../../config/sources/stackFile";
import { settingOf } from "../../../config/sources/stackText";
import { droppedTags, quoteAdvice } from "../../../config/sources/yamlTags";
import { parseYaml, readUsersFile } from "./usersFile";

/** The keys and indexes that lead to a setting: `workers[0].zone` is `["workers", 0, "zone"]`. */
type Path = readonly (string | number)[];

/** The command builds these lists from the hosts that it finds. The user may change an entry, but cannot set a whole list. */
const hostLists = ["controlPlanes", "workers", "loadBalancer.hosts", "etcd.hosts"];

/** The settings that the user has chosen. They override what the command proposes, and a later one overrides an earlier one. */
export class Overrides {
  /** Each entry is a path and the value to put there, in the order in which they apply. */
  private readonly entries: (readonly [Path, unknown])[] = [];

  /**
   * @param files the values of `--settings`.
   * @param assignments the values of `--set`.
   * @throws Failure if a value cannot be read, or sets a list of hosts or a secret.
   */
  constructor(files: readonly string[] = [], assignments: readonly string[] = []) {
    for (const file of files) {
      for (const [key, value] of settingsIn(file)) {
        const joined = key === "registries" ? joinRegistries(this.valueAt(key), value) : value;
        this.entries.push([[key], joined]);
      }
    }
    for (const text of assignments) this.entries.push(parseAssignment(text));
    const secret = secretKeys.find((key) => this.entries.some(([[first]]) => first === key));
    if (secret !== undefined) {
      throw new Failure(`${secret} is a secret, which would be written in plain text`, {
        fix: `leave it out, and afterwards run \`kubeadm-ha set-secret ${secret}\``,
      });
    }
    const list = hostLists.find((path) => this.has(path));
    if (list !== undefined) {
      throw new Failure(
        `the settings have ${list}, but this command makes the lists of hosts itself`,
        `remove it; --set '${list}[0].zone=a' changes an entry`,
      );
    }
  }

  /** Adds a setting, or removes it if the value is `null`. @param path keys with dots between them. */
  set(path: string, value: unknown): void {
    this.entries.push([path.split("."), value]);
  }

  /** Whether the user has chosen a setting. */
  has(path: string): boolean {
    return this.valueAt(path) !== undefined;
  }

  /**
   * Returns a setting that the command needs before it has all settings; `undefined` if the user has not chosen it.
   *
   * @throws Failure if the value is invalid.
   */
  get<T>(path: string, schema: z.ZodType<T>): T | undefined {
    const value = this.valueAt(path);
    if (value === undefined) return undefined;
    const parsed = schema.safeParse(value);
    if (parsed.success) return parsed.data;
    const lines = parsed.error.issues.map(
      (issue) => `${[path, ...issue.path].join(".")}: ${issue.message}`,
    );
    throw new Failure(lines.join("\n"));
  }

  /** Returns what `--set` has put at a path with an index, such as `workers[0].address`, before any validation. */
  ofEntry(path: string): unknown {
    const [wanted] = parseAssignment(`${path}=null`);
    return this.entries.findLast(([keys]) => keys.join() === wanted.join())?.[1];
  }

  /** Applies the user's choices to the proposed settings. @throws Failure if a path does not fit, as with an index that is too high. */
  applyTo(settings: Tree): Tree {
    return applyEntries(settings, this.entries);
  }

  /** Returns the user's value for a dotted path; `undefined` if it is not set, or was removed with `null`. */
  private valueAt(path: string): unknown {
    // Paths with an index are skipped, because the lists of hosts do not exist yet.
    const withoutIndexes = this.entries.filter(([keys]) =>
      keys.every((key) => typeof key === "string"),
    );
    return valueAt(applyEntries({}, withoutIndexes), path) ?? undefined;
  }
}

/**
 * Joins the `registries` of two `--settings` files. Usually a later list replaces an earlier one, but then a file with a mirror's settings
 * would drop the user's own registries. Of two entries for the same host, the later one wins.
 */
function joinRegistries(earlier: unknown, later: unknown): unknown {
  if (!Array.isArray(earlier) || !Array.isArray(later)) return later;
  const all = [earlier, later].flat() as unknown[];
  return [...new Map(all.map((entry) => [valueAt(entry, "host") ?? entry, entry])).values()];
}

function applyEntries(settings: Tree, entries: readonly (readonly [Path, unknown])[]): Tree {
  return entries.reduce(
    (tree, [path, value]) => withValue(tree, path, value, "") as Tree,
    settings,
  );
}

/**
 * Returns a copy of `current` with the value at this path. Each call follows one key of the path. At its end, two objects (`isTree`) are
 * merged, and any other value is replaced.
 *
 * @param place the path that has led to `current`, such as `workers[0]`.
 */
function withValue(current: unknown, [key, ...rest]: Path, value: unknown, place: string): unknown {
  if (key === undefined) return isTree(current) && isTree(value) ? merge(current, value) : value;
  if (typeof key === "number") {
    const list = current ?? [];
    if (!Array.isArray(list) || key > highestIndexOf(list, place)) {
      throw new Failure(`--set: there is no ${place}[${key}]`, "count the entries from 0");
    }
    const changed: unknown[] = [...(list as unknown[])];
    changed[key] = withValue(list[key], rest, value, `${place}[${key}]`);
    return changed;
  }
  const section = current ?? {};
  if (!isTree(section)) {
    const fix = Array.isArray(section)
      ? `name an entry: ${place}[0].${key}`
      : `set ${place} itself`;
    throw new Failure(`--set: ${place} has no keys such as ${key}`, fix);
  }
  if (value === null && rest.length === 0) return merge(section, { [key]: null });
  const below = place === "" ? key : `${place}.${key}`;
  return { ...section, [key]: withValue(section[key], rest, value, below) };
}

/** Returns the highest index that `--set` may use. The index after the last entry appends an entry, except in a list of hosts. */
function highestIndexOf(list: readonly unknown[], place: string): number {
  return hostLists.includes(place) ? list.length - 1 : list.length;
}

/** Splits `PATH=VALUE`, and parses the value as YAML. The path is written as for `pulumi config set --path`: `a.b[0]["c.d"]`. */
function parseAssignment(text: string): readonly [Path, unknown] {
  const [, path, value] = /^([\w-]+(?:\.[\w/-]+|\[\d+\]|\["[^"]+"\])*)=([^]+)$/.exec(text) ?? [];
  if (path === undefined || value === undefined) {
    throw new Failure(`--set ${text.split("=")[0] ?? ""}: a path and a value are expected`, {
      fix: "write it like network.cni.mtu=1400, or 'workers[0].labels[\"example.com/disk\"]=ssd'",
    });
  }
  // Each match is an index such as `[0]`, a quoted key such as `["c.d"]`, or a plain key.
  const keys = [...path.matchAll(/\[(\d+)\]|\["([^"]+)"\]|[\w/-]+/g)].map(
    ([word, index, quoted]) => (index === undefined ? (quoted ?? word) : Number(index)),
  );
  return [keys, parseSettings(value, `--set ${path}`)];
}

/** Parses YAML, and refuses an unquoted value such as `!abc`, which YAML takes for a tag. @param source names the text in messages. */
function parseSettings(text: string, source: string): unknown {
  const [tag] = droppedTags(text);
  if (tag === undefined) return parseYaml(text, source);
  throw new Failure(
    `${source}: YAML reads the \`!\` in line ${tag.line} as a tag, which would be lost`,
    quoteAdvice,
  );
}

/** Reads a file of `--settings`. It may be a whole stack file, whose settings are below `config:` with keys such as `kubeadm-ha:ssh`. */
function settingsIn(file: string): [string, unknown][] {
  const top = parseSettings(readUsersFile(file), file) ?? {};
  const settings = isTree(top) && "config" in top ? (top["config"] ?? {}) : top;
  if (!isTree(settings)) {
    throw new Failure(`${file} has no settings`, "write them as in a stack file: protect: true");
  }
  return Object.entries(settings).map(([key, value]) => [
    settingOf(key, "kubeadm-ha") ?? key,
    value,
  ]);
}
