/** The files of a preflight, in the order in which they are read. */
const ownFiles = [
  "lib",
  "peers",
  "sftp",
  "preflight-warnings",
  "former-network",
  "adoptee",
  "preflight",
];
/** Files that only run on a host with the parameter `ADOPT`. */
const digestFiles = ["etcd-service", "settings-digest"];
/** Files of which a preflight needs only some functions. */
const libraries = ["versions", "debian"];

/**
 * The shell text that a preflight needs. Pulumi's state has it twice for each host, so of other files it gets only the functions that
 * it names itself.
 *
 * @param script reads a script by its name.
 * @param isAdoptee whether the host is to be taken over.
 */
export function preflightText(script: (name: string) => string, isAdoptee: boolean): string {
  const own = [...(isAdoptee ? digestFiles : []), ...ownFiles].map(script).join("");
  const words = new Set(own.split(/\W+/));
  const functions = libraries
    .flatMap((name) => [...script(name).matchAll(/^(\w+)\(\) \{\n[^]*?^\}\n/gm)])
    .filter(([, name = ""]) => words.has(name));
  return functions.map(([text]) => text).join("") + own;
}
