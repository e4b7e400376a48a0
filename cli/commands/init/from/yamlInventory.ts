import { Failure } from "../../../../config/common/failure";
import { isTree, type Tree } from "../../../../config/common/tree";
import { Inventory } from "./inventory";

/**
 * Reads an Ansible inventory in YAML format, for `kubeadm-ha init --from`.
 *
 * @param groups the file's parsed content, whose keys are the top-level groups.
 * @param file the file's name, for messages.
 */
export function yamlInventory(groups: Tree, file: string): Inventory {
  const inventory = new Inventory();
  // Returns the value as a map. An empty value, as behind `node1:`, counts as an empty map. `path` is the value's place, for messages.
  const treeOf = (value: unknown, path: string): Tree => {
    if (isTree(value) || value === null || value === undefined) return value ?? {};
    throw new Failure(`${file}: ${path} must have keys and values, as in \`node1:\``);
  };
  // Returns the entries of a group's `hosts` or `children`. Ansible also accepts a single name there, as in `hosts: node1`.
  const namesOf = (value: unknown, path: string): [string, unknown][] =>
    Object.entries(typeof value === "string" ? { [value]: null } : treeOf(value, path));
  const addGroup = (
    group: string,
    content: unknown,
    path: string,
    ancestors: readonly string[],
  ): void => {
    if (ancestors.includes(group)) throw new Failure(`${file}: the group ${group} contains itself`);
    const { hosts, vars, children, ...others } = treeOf(content, path);
    const [other] = Object.keys(others);
    if (other !== undefined) {
      throw new Failure(
        `${file}: ${path} has the key ${other}, but a group has only hosts, children and vars`,
        "check its indentation",
      );
    }
    inventory.addVariables(group, treeOf(vars, `${path}.vars`));
    for (const [name, hostVariables] of namesOf(hosts, `${path}.hosts`)) {
      inventory.addHosts(
        group,
        name,
        treeOf(hostVariables, `${path}.hosts.${name}`),
        `${file}: ${path}.hosts`,
      );
    }
    for (const [child, childContent] of namesOf(children, `${path}.children`)) {
      inventory.addChild(group, child);
      addGroup(child, childContent, `${path}.children.${child}`, [...ancestors, group]);
    }
  };
  for (const [group, content] of Object.entries(groups)) addGroup(group, content, group, []);
  return inventory;
}
