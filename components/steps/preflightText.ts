/** The files of every preflight, in the order in which they are read. */
const ownFiles = [
  "lib",
  "peers",
  "sftp",
  "preflight-warnings",
  "former-network",
  "former-installer",
  "preflight",
];
/** Files that only run on a host with the parameter `ADOPT`. */
const adoptionFiles = ["etcd-service", "settings-digest", "adoptee"];
/** What these files answer on every other host. */
const withoutAdoption = "is_adoptee() { false; }\nhas_changed_since_adopt() { false; }\n";
/** Files of which a preflight needs only some functions. */
const libraries = ["versions", "debian"];

/**
 * The shell text that a preflight needs. Pulumi's state has it twice for each host, so of other files it gets only the functions that
 * it names itself.
 *
 * @param script reads a script by its name.
 * @param isAdoptee whether the host is to be taken over.
 */
export function preflightText(
  script: (name: string) => string,
  isAdoptee: boolean,
  isWorker: boolean,
  hasIpv6: boolean,
): string {
  const own = [
    isAdoptee ? adoptionFiles.map(script).join("") : withoutAdoption,
    isWorker ? "" : script("preflight-servers"),
    hasIpv6 ? script("preflight-ipv6") : "",
    ...ownFiles.map(script),
  ].join("");
  const words = new Set(own.split(/\W+/));
  const functions = libraries
    .flatMap((name) => [...script(name).matchAll(/^(\w+)\(\) \{\n[^]*?^\}\n/gm)])
    .filter(([, name = ""]) => words.has(name));
  return functions.map(([text]) => text).join("") + own;
}
