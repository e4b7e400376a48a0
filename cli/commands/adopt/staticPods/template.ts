// Turns the control plane nodes' copies of one file into one template, for the setting `staticPods` that `kubeadm-ha adopt` writes:
// - a host's own name or address becomes {{host.name}} or {{host.address}};
// - lines that list all nodes, or all other nodes, become one line with {{each.address}} or {{peer.address}};
// - any other difference becomes a value: "priority 101" and "priority 100" give "priority {{values.priority}}".
import type { HostAddress } from "../../../../config/schema/spec";

/**
 * Collects the texts that the placeholders {{values.NAME}} stand for. One instance serves all static pods, so that each NAME is unique.
 * In the stack file, a pod's `values` has the default text, and a host's `staticPodValues` has that host's text if it differs.
 */
export class PodValues {
  /** The `staticPodValues` of each control plane node, by the node's name. */
  readonly ofHosts = new Map<string, Record<string, string>>();
  private readonly names = new Set<string>();

  constructor(private readonly hosts: readonly HostAddress[]) {}

  /**
   * Adds a value. A text that more than half of the hosts have becomes the pod's default, which new hosts get too.
   *
   * @param word the proposed NAME. If `priority` is taken, the value is called `priority2`.
   * @param texts the value's text on each host, in the order of `hosts`.
   * @param podValues the pod's `values`, to which the default is added.
   * @returns the value's placeholder.
   */
  add(word: string, texts: readonly string[], podValues: Record<string, string>): string {
    let name = word;
    for (let i = 2; this.names.has(name); i++) name = `${word}${i}`;
    this.names.add(name);
    const defaultText = texts.find(
      (candidate) => texts.filter((text) => text === candidate).length > texts.length / 2,
    );
    if (defaultText !== undefined) podValues[name] = defaultText;
    for (const [i, { name: host }] of this.hosts.entries()) {
      const text = texts[i] ?? "";
      if (text !== defaultText) this.ofHosts.set(host, { ...this.ofHosts.get(host), [name]: text });
    }
    return `{{values.${name}}}`;
  }
}

/**
 * Returns one template that gives each host's original text when its placeholders are filled in for that host.
 *
 * @param texts the file's text on each host, in the order of `hosts`.
 * @param valueFor records a difference other than the hosts' names and addresses, and returns its placeholder ({@link PodValues.add}).
 */
export function templateOf(
  texts: readonly string[],
  hosts: readonly HostAddress[],
  valueFor: (word: string, texts: readonly string[]) => string,
): string {
  const withListLines = hosts.map((host, i) =>
    withListsCollapsed((texts[i] ?? "").split("\n"), host, hosts),
  );
  // A line that all hosts have stays as it is, even if it names a host. Otherwise that host alone would get {{host.name}} there.
  const isShared = (line: string): boolean =>
    hosts.length > 1 && withListLines.every((lines) => lines.includes(line));
  const linesPerHost = hosts.map((host, i) =>
    (withListLines[i] ?? []).map((line) =>
      isShared(line) ? line : withHostPlaceholders(line, host, "host"),
    ),
  );
  const [firstHostLines = []] = linesPerHost;

  // If the numbers of lines differ, everything between the common beginning and the common end becomes one value.
  if (linesPerHost.some(({ length }) => length !== firstHostLines.length)) {
    const { before, middles, after } = splitCommonEnds(linesPerHost);
    const asText = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join("");
    return asText(before) + valueFor("lines", middles.map(asText)) + after.join("\n");
  }

  // Otherwise the lines are compared one by one, and the words that differ in a line become one value.
  const templateLines = firstHostLines.map((line, n) => {
    const variants = linesPerHost.map((lines) => lines[n] ?? "");
    if (variants.every((variant) => variant === line)) return line;
    const { before, middles, after } = splitCommonEnds(variants.map(wordsAndSeparatorsOf));
    const name = valueNameOf(firstHostLines[n - 1] ?? "", before.join(""));
    const values = middles.map((parts) => parts.join(""));
    return before.join("") + valueFor(name, values) + after.join("");
  });
  return templateLines.join("\n");
}

function wordsAndSeparatorsOf(line: string): string[] {
  return line.split(/(\s+|["'=,;])/);
}

/**
 * Names a value after the last word before it: "priority 101" gives `priority`. A container's variable has the two lines `name: X` and
 * `value: 1`, so the word `value:` is skipped, and the name is `X`.
 */
function valueNameOf(previousLine: string, startOfLine: string): string {
  const textBefore = `${previousLine} ${startOfLine.replace(/\bvalue:/, "")}`;
  const withoutPlaceholders = textBefore.replace(/\{\{.*?\}\}/g, "");
  return withoutPlaceholders.match(/[A-Za-z][\w-]{0,40}/g)?.at(-1) ?? "value";
}

/** Separates the common beginning and the common end of some lists: [a, x, z] and [a, y, z] give [a], the middles [x] and [y], and [z]. */
function splitCommonEnds(lists: readonly (readonly string[])[]): {
  readonly before: readonly string[];
  readonly middles: readonly (readonly string[])[];
  readonly after: readonly string[];
} {
  const [first = []] = lists;
  const shortest = Math.min(...lists.map(({ length }) => length));
  const areEqual = (at: number): boolean => lists.every((list) => list.at(at) === first.at(at));
  let startLength = 0;
  let endLength = 0;
  while (endLength < shortest && areEqual(-1 - endLength)) endLength++;
  while (startLength + endLength < shortest && areEqual(startLength)) startLength++;
  return {
    before: first.slice(0, startLength),
    middles: lists.map((list) => list.slice(startLength, list.length - endLength)),
    after: first.slice(first.length - endLength),
  };
}

/** A pattern that matches a name or an address as a whole word: 10.0.0.1 is not found in 10.0.0.12, nor cp1 in cp1.example.com. */
export function wordPattern(word: string): RegExp {
  return new RegExp(String.raw`(?<![\w.-])${word.replaceAll(".", "\\.")}(?![\w-]|\.\w)`, "g");
}

/** Replaces a host's name and address with {{KIND.name}} and {{KIND.address}}. The kind is `host`, `each` or `peer`. */
function withHostPlaceholders(line: string, { name, address }: HostAddress, kind: string): string {
  // `split` puts the placeholders that the line already has at the odd indexes. They stay as they are, even for a host called `host`.
  return line
    .split(/(\{\{.*?\}\})/)
    .map((part, i) =>
      i % 2 === 1
        ? part
        : part
            .replace(wordPattern(name), `{{${kind}.name}}`)
            .replace(wordPattern(address), `{{${kind}.address}}`),
    )
    .join("");
}

/** Matches HAProxy's line `server LABEL {{…}}` up to the label. Each server needs its own label, so a template uses the node's name. */
const serverLine = /^(\s*server\s+)\S+(?=\s+\{\{)/;

/**
 * Replaces lines that list all control plane nodes, or all others, with one line. For example, "server a 10.0.0.1:6443" and
 * "server b 10.0.0.2:6443" become "server {{each.name}} {{each.address}}:6443".
 */
function withListsCollapsed(
  lines: readonly string[],
  thisHost: HostAddress,
  hosts: readonly HostAddress[],
): string[] {
  // Tests whether a list begins at line `n`: one line for each of the `members`, all equal once the member's name and address are replaced
  // with placeholders. The result is that common line, called the "form", or `undefined` if no list begins there.
  const listLineAt = (
    n: number,
    kind: string,
    members: readonly HostAddress[],
  ): string | undefined => {
    const nextLines = lines.slice(n, n + members.length);
    const forms = members.map((member) => {
      const namesMember = (line: string): boolean =>
        withHostPlaceholders(line, member, kind) !== line;
      const memberLine = nextLines.find(namesMember) ?? "";
      return withHostPlaceholders(memberLine, member, kind).replace(
        serverLine,
        `$1{{${kind}.name}}`,
      );
    });
    const [form = ""] = forms;
    if (form === "" || forms.some((other) => other !== form)) return undefined;
    // With a single control plane node, every line that names it would look like a list. So only HAProxy's line `server` counts then.
    return hosts.length > 1 || serverLine.test(form) ? form : undefined;
  };
  const peers = hosts.filter((host) => host !== thisHost);
  const result: string[] = [];
  let n = 0;
  while (n < lines.length) {
    const listOfAll = listLineAt(n, "each", hosts);
    const listOfPeers = listOfAll === undefined ? listLineAt(n, "peer", peers) : undefined;
    result.push(listOfAll ?? listOfPeers ?? lines[n] ?? "");
    if (listOfAll !== undefined) n += hosts.length;
    else if (listOfPeers !== undefined) n += peers.length;
    else n += 1;
  }
  return result;
}
