import { Failure } from "../../../../config/common/failure";
import { wordsOf } from "../../../shared/setup/words";
import { Inventory } from "./inventory";

/**
 * Parses an Ansible inventory in INI format, for `kubeadm-ha init --from`. Libraries for INI files cannot do that, because a host's line
 * has several assignments, as in `node1 ansible_host=10.0.0.1 ip=10.0.0.1`.
 *
 * @throws Failure with the number of the line. It does not quote the line, which may contain a password.
 */
export function iniInventory(text: string, file: string): Inventory {
  const inventory = new Inventory();
  // The last heading says how a line is read: [GROUP] is followed by hosts, [GROUP:vars] by variables, and [GROUP:children] by groups.
  let group = "ungrouped";
  let kind = "hosts";
  for (const [i, rawLine] of text.split("\n").entries()) {
    const line = rawLine.trim();
    if (line === "" || /^[#;]/.test(line)) continue;
    const place = `${file}, line ${i + 1}`;
    const expected = (what: string): Failure => new Failure(`${place}: ${what} is expected`);
    const heading = /^\[\s*([^\s:\]]+)(?::(hosts|vars|children))?\s*\]\s*([#;].*)?$/.exec(line);
    if (heading !== null) {
      [, group = "", kind = "hosts"] = heading;
      // Adding no variables creates the group, so that a heading without lines counts too.
      inventory.addVariables(group, {});
    } else if (/^\[[^\]]*\]?$/.test(line)) {
      // The line looks like a heading, but is no valid one.
      throw expected("[group], [group:vars] or [group:children]");
    } else if (kind === "vars") {
      const [, key, value = ""] = /^([^\s=]+)\s*=\s*(.*)$/.exec(line) ?? [];
      if (key === undefined) throw expected("NAME=VALUE");
      inventory.addVariables(group, { [key]: unquoted(value) });
    } else {
      // The line names a host or a child group. `wordsOf` splits it as a shell does, and a word that begins with `;` starts a comment.
      const words = wordsOf(line, "anywhere");
      if (words === undefined) throw expected("a closing quotation mark");
      const commentStart = words.findIndex((word) => word.startsWith(";"));
      const [name = "", ...rest] = commentStart === -1 ? words : words.slice(0, commentStart);
      // Each assignment is a match, `[word, NAME, VALUE]`. Any other word gives an empty list, and is refused below.
      const assignments = rest.map((word) => /^([^=]+)=([^]*)$/.exec(word) ?? []);
      if (kind === "children") {
        if (rest.length > 0) throw expected("only the name of a group");
        inventory.addChild(group, name);
      } else if (name.includes("=") || assignments.some(({ length }) => length === 0)) {
        throw expected("HOST NAME=VALUE …");
      } else {
        const variables = assignments.map(
          ([, key = "", value = ""]) => [key, unquoted(value)] as const,
        );
        inventory.addHosts(group, name, Object.fromEntries(variables), place);
      }
    }
  }
  return inventory;
}

/** Removes the quotes and a trailing comment from a value. Ansible reads a value as a Python literal if it can. */
function unquoted(value: string): string {
  // `quoted` is the text between a pair of equal quotes, in which a backslash escapes the next character.
  const [, , quoted] = /^(["'])((?:(?!\1)[^\\]|\\.)*)\1\s*(#.*)?$/.exec(value) ?? [];
  return quoted?.replace(/\\(["'\\])/g, "$1") ?? value.replace(/\s+[#;].*$/, "");
}
