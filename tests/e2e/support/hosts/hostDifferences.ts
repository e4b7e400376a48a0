/** Everything on a host at a moment: `kind name`, with its properties. */
export type HostSnapshot = ReadonlyMap<string, string>;

/** An allowed difference and its reason. */
export interface Allowed {
  /** Matches a complete line of {@link differences} without the host's name. */
  readonly line: RegExp;
  /** Why the product does not undo it. */
  readonly why: string;
}

/**
 * Creates a snapshot.
 *
 * @param lines `kind TAB name TAB properties`. The checksum of a file's contents is a separate line of the kind `content`.
 */
export function snapshotOf(lines: readonly string[]): HostSnapshot {
  const things = new Map<string, string[]>();
  // Sorted, with the contents of a file after its other properties.
  const [contents, others] = [true, false].map((wanted) =>
    lines.filter((line) => line.startsWith("content\t") === wanted).sort(),
  );
  for (const line of [...(others ?? []), ...(contents ?? [])]) {
    const [kind = "", name = "", properties = ""] = line.split("\t");
    if (kind === "") continue;
    const key = `${kind === "content" ? "file" : kind} ${name}`;
    things.set(key, [...(things.get(key) ?? []), properties.trim()]);
  }
  return new Map([...things].map(([key, all]) => [key, all.join(" ")]));
}

/** Chains and rules of `iptables-save`, as lines of a snapshot. @param kind `iptables` or `ip6tables`. */
export function iptablesEntries(kind: string, saved: string): readonly string[] {
  let table = "";
  return saved.split("\n").flatMap((line) => {
    if (line.startsWith("*")) {
      table = line.slice(1);
      return [];
    }
    // Comments contain the time; chains and rules contain counters.
    if (line === "" || line === "COMMIT" || line.startsWith("#")) return [];
    return [`${kind}\t${table} ${line.replace(/ ?\[\d+:\d+\] ?/, "")}\t`];
  });
}

/** Tables, chains and rules of `nft --stateless list ruleset`, as lines of a snapshot. */
export function nftEntries(ruleset: string): readonly string[] {
  const within: string[] = [];
  return ruleset.split("\n").flatMap((raw) => {
    const line = raw.trim();
    if (line === "" || line.startsWith("#")) return [];
    if (line === "}") {
      within.pop();
      return [];
    }
    const name = [...within, line.replace(/ \{$/, "")].join(" ");
    if (line.endsWith(" {")) within.push(line.replace(/ \{$/, ""));
    return [`nft\t${name}\t`];
  });
}

/**
 * The differences as lines such as `cp1 file /var/log/pods appeared`. For a folder that appeared or is gone, its contents are only
 * counted.
 */
export function differences(
  host: string,
  before: HostSnapshot,
  after: HostSnapshot,
): readonly string[] {
  const appeared = [...after.keys()].filter((key) => !before.has(key));
  const gone = [...before.keys()].filter((key) => !after.has(key));
  const changed = [...before].flatMap(([key, was]) => {
    const is = after.get(key);
    return is === undefined || is === was ? [] : [`${key} changed: ${was} -> ${is}`];
  });
  return [...tops(appeared, "appeared"), ...tops(gone, "is gone"), ...changed]
    .sort()
    .map((line) => `${host} ${line}`);
}

/** Only the topmost files, each with the number of files below it; all entries of other kinds. */
function tops(keys: readonly string[], action: string): readonly string[] {
  const all = new Set(keys);
  const below = new Map<string, number>();
  const uppermost = keys.filter((key) => {
    const top = ancestors(key).find((folder) => all.has(folder));
    if (top !== undefined) below.set(top, (below.get(top) ?? 0) + 1);
    return top === undefined;
  });
  return uppermost.map((key) => {
    const count = below.get(key);
    return `${key} ${action}${count === undefined ? "" : `, with ${count} below it`}`;
  });
}

/** The parent folders of a file, the topmost first. */
function ancestors(key: string): readonly string[] {
  if (!key.startsWith("file /")) return [];
  const parts = key.slice("file /".length).split("/");
  return parts.slice(1).map((_, i) => `file /${parts.slice(0, i + 1).join("/")}`);
}

/** The lines of {@link differences} that no entry of the list allows. */
export function notAllowed(
  lines: readonly string[],
  allowed: readonly Allowed[],
): readonly string[] {
  return lines.filter((line) => {
    const difference = line.slice(line.indexOf(" ") + 1);
    return !allowed.some(({ line: pattern }) => fits(pattern, difference));
  });
}

function fits(pattern: RegExp, line: string): boolean {
  return new RegExp(`^(?:${pattern.source})$`, pattern.flags).test(line);
}
