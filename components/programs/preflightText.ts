import { withoutComments } from "./compact";

/** The files of every preflight, in the order in which they are read. */
const preflightFiles = [
  "lib",
  "peers",
  "sftp",
  "former-network",
  "former-installer",
  "preflight-servers",
  "preflight-ipv6",
  "preflight-firewall",
  "preflight-warnings",
  "preflight",
];
/** Files that only run on a host with the parameter `ADOPT`. */
const adoptionFiles = ["etcd-service", "settings-digest", "adoptee"];
/** What these files answer on every other host. */
const withoutAdoption = "is_adoptee() { false; }\nhas_changed_since_adopt() { false; }\n";
/** Files of which a preflight needs only functions. */
const libraries = ["versions", "debian", "local-volumes"];

/** A function of several lines, as shfmt writes it. */
const definition = /^(\w+)\(\) \{\n[^]*?^\}\n/gm;
/** A line `[[ -z $NAME ]] || function` or `[[ $NAME == word ]] || function`, perhaps with one argument. */
const guardedCall = /^ +\[\[ (?:-z \$(\w+)|\$(\w+) == (\w+)) \]\] \|\| \w+(?: (?:<<<)?"\$\w+")?$/gm;

/**
 * The shell text that a preflight needs. Pulumi's state has it twice for each host, so it lacks the calls that the script itself would
 * skip with these parameters, and the functions that nothing calls.
 *
 * @param script reads a script by its name.
 * @param parameters all that the preflight gets. A value that is not known yet leaves nothing out.
 */
export function preflightText(
  script: (name: string) => string,
  parameters: Readonly<Record<string, unknown>>,
): string {
  const read = (name: string): string => withoutComments(script(name));
  const whole = [
    ...libraries.flatMap((name) => read(name).match(definition) ?? []),
    parameters["ADOPT"] === undefined ? withoutAdoption : adoptionFiles.map(read).join(""),
    ...preflightFiles.map(read),
  ].join("");
  // Any other variable may be set by the script.
  const valueOf = (name: string): unknown =>
    parameters[name] ?? (whole.includes(`"\${${name}:=}"`) ? "" : undefined);
  return withoutUnused(
    whole.replace(guardedCall, (line, empty?: string, name: string = "", word: string = "") =>
      valueOf(empty ?? name) === word ? ":" : line,
    ),
  );
}

/** A text without the functions that neither `run_step` nor the lines outside of functions name, directly or not. */
function withoutUnused(text: string): string {
  const functions = new Map([...text.matchAll(definition)].map(([all, name]) => [name, all]));
  const used = new Set(["run_step", ...text.replace(definition, "").split(/\W+/)]);
  for (const name of used) {
    for (const word of functions.get(name)?.split(/\W+/) ?? []) used.add(word);
  }
  return text.replace(definition, (all, name: string) => (used.has(name) ? all : ""));
}
