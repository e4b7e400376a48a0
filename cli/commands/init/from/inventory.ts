import { Failure } from "../../../../config/common/failure";
import type { Tree } from "../../../../config/common/tree";

interface Group {
  readonly hosts: Set<string>;
  readonly children: Set<string>;
  variables: Tree;
}

/** A pattern that expands to more hosts than this is refused as a typing error. */
const maxHostsPerPattern = 10_000;

/** An Ansible inventory: hosts, groups and their variables. The INI and YAML parsers fill it for `kubeadm-ha init --from`. */
export class Inventory {
  private readonly groups = new Map<string, Group>();
  /** The variables that each host has itself, without those of its groups. */
  private readonly hostVariables = new Map<string, Tree>();

  /** All hosts, in the order of the file. */
  get hosts(): string[] {
    return [...this.hostVariables.keys()];
  }

  /**
   * Adds hosts to a group.
   *
   * @param pattern a name, which may have ranges such as `[01:03]` and a port.
   * @param place the file and the line, for messages.
   */
  addHosts(group: string, pattern: string, variables: Tree, place: string): void {
    // A colon inside brackets belongs to a range, and one outside begins the port: node[1:3]:2222.
    const [, names = pattern, port] = /^((?:[^:[\]]|\[[^\]]*\])+):(\d+)$/.exec(pattern) ?? [];
    for (const name of expand(names, place)) {
      this.group(group).hosts.add(name);
      this.addHostVariables(name, {
        ...(port !== undefined && { ansible_port: port }),
        ...variables,
      });
    }
  }

  /** Sets variables of a host. */
  addHostVariables(name: string, variables: Tree): void {
    this.hostVariables.set(name, { ...this.hostVariables.get(name), ...variables });
  }

  /** Makes a group part of another. */
  addChild(group: string, child: string): void {
    this.group(group).children.add(child);
    // This creates the child's group if it is new.
    this.group(child);
  }

  /** Sets variables of a group. */
  addVariables(name: string, variables: Tree): void {
    const group = this.group(name);
    group.variables = { ...group.variables, ...variables };
  }

  /** The hosts of some groups and of all groups below them. */
  membersOf(...names: readonly string[]): Set<string> {
    const groupNames = new Set(names);
    // The loop also visits the groups that it adds, and so reaches all descendants.
    for (const name of groupNames)
      for (const child of this.groups.get(name)?.children ?? []) groupNames.add(child);
    return new Set([...groupNames].flatMap((name) => [...(this.groups.get(name)?.hosts ?? [])]));
  }

  /**
   * The variables of each host, including those of its groups. As in Ansible, a host overrides its groups, and a child group its parent.
   * Among groups of the same depth, the last in the alphabet wins. Every host belongs to the group `all`.
   */
  variables(): ReadonlyMap<string, Tree> {
    // The groups are sorted so that each overrides those before it.
    const ordered = [...this.groups]
      .map(([name, { variables }]) => ({
        name,
        variables,
        depth: this.depthOf(name, []),
        members: this.membersOf(name),
      }))
      .sort((group, other) => group.depth - other.depth || (group.name < other.name ? -1 : 1));
    return new Map(
      [...this.hostVariables].map(([host, ownVariables]) => {
        const groups = ordered.filter(({ name, members }) => name === "all" || members.has(host));
        const layers = [...groups.map(({ variables }) => variables), ownVariables];
        return [host, layers.reduce((merged, layer) => ({ ...merged, ...layer }))];
      }),
    );
  }

  /**
   * Finds likely mistakes: a group that is listed as a host of another group, or a host that is listed as a child group. In the result,
   * `group` lists `name`, and `is` says what that name really is.
   */
  misplacedNames(): {
    readonly group: string;
    readonly name: string;
    readonly is: "group" | "host";
  }[] {
    // A host with the name of its own group, such as kubespray's `bastion`, is no mistake.
    const isMeantAsGroup = (name: string): boolean =>
      this.membersOf(name).size > 0 && !this.membersOf(name).has(name);
    const isMeantAsHost = (name: string): boolean =>
      this.hostVariables.has(name) && this.membersOf(name).size === 0;
    return [...this.groups].flatMap(([group, { hosts, children }]) => [
      ...[...hosts].filter(isMeantAsGroup).map((name) => ({ group, name, is: "group" as const })),
      ...[...children].filter(isMeantAsHost).map((name) => ({ group, name, is: "host" as const })),
    ]);
  }

  /** A group's longest distance from the group `all`. @param descendants the groups that the recursion has come from, to detect a cycle. */
  private depthOf(name: string, descendants: readonly string[]): number {
    if (descendants.includes(name))
      throw new Failure(`the inventory's group ${name} contains itself`);
    if (name === "all") return 0;
    const parents = [...this.groups].filter(([, { children }]) => children.has(name));
    return (
      1 + Math.max(0, ...parents.map(([parent]) => this.depthOf(parent, [...descendants, name])))
    );
  }

  /** Returns a group, and creates it if it is new. */
  private group(name: string): Group {
    return this.groups.getOrInsert(name, { hosts: new Set(), children: new Set(), variables: {} });
  }
}

/** Expands the ranges in a name: `[1:3]`, `[01:10:2]` with leading zeros and a step, or `[a:c]`. */
function expand(pattern: string, place: string): string[] {
  // This splits the name at its first range. The ranges in `after` are expanded by recursion.
  const [, before, range = "", after = ""] = /^([^[]*)\[([^\]]*)\](.*)$/.exec(pattern) ?? [];
  if (before === undefined) return [pattern];
  // Both forms are FIRST:LAST, with an optional :STEP. A range of numbers without FIRST begins at 0.
  const numberRange = /^(\d*):(\d+)(?::([1-9]\d*))?$/.exec(range);
  const letterRange = /^([a-z]):([a-z])(?::([1-9]\d*))?$/i.exec(range);
  const [, first = "", last = "", step = "1"] = numberRange ?? letterRange ?? [];
  const isLetters = letterRange !== null;
  const from = isLetters ? first.charCodeAt(0) : Number(first);
  const to = isLetters ? last.charCodeAt(0) : Number(last);
  const endings = expand(after, place);
  const length = Math.floor((to - from) / Number(step)) + 1;
  const isRange = numberRange !== null || letterRange !== null;
  if (!isRange || length < 1 || length * endings.length > maxHostsPerPattern) {
    throw new Failure(`${place}: [${range}] is not a range of hosts`, "write it like node[1:3]");
  }
  return Array.from({ length }, (_, i) => from + i * Number(step))
    .map((value) =>
      isLetters ? String.fromCharCode(value) : String(value).padStart(first.length, "0"),
    )
    .flatMap((middle) => endings.map((ending) => before + middle + ending));
}
