import { readFileSync } from "node:fs";
import path from "node:path";

/** The sudo rule to which SECURITY.md links: a file of /etc/sudoers.d for the user `admin`. */
export function documentedSudoersRule(): string {
  return readFileSync(path.join(__dirname, "..", "..", "examples", "sudoers"), "utf8");
}

/** The commands that the rule allows, each with its arguments. */
export function documentedSudoCommands(): readonly string[] {
  const list = /^Cmnd_Alias KUBEADM_HA =([^\\\n]*(?:\\\n[^\\\n]*)*)$/m.exec(
    documentedSudoersRule(),
  );
  return (list?.[1] ?? "")
    .replaceAll("\\\n", "")
    .split(",")
    .map((command) => command.trim());
}
