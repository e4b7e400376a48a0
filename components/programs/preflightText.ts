// Builds the shell text of the preflight, the step that checks a host before anything is installed there. Pulumi's state has this text
// twice for each host, so whatever cannot run on that host is cut out.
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
/** On every other host, these two functions take the place of those files. */
const withoutAdoption = "is_adoptee() { false; }\nhas_changed_since_adopt() { false; }\n";
/** Of these files, a preflight only gets the functions, and none of the other lines. */
const libraries = ["versions", "debian", "local-volumes"];

/** Matches a function of several lines, as shfmt writes it. */
const functionDefinition = /^(\w+)\(\) \{\n[^]*?^\}\n/gm;
/**
 * Matches a call that a parameter can switch off: `[[ -z $NAME ]] || function` or `[[ $NAME == word ]] || function`, perhaps with one
 * argument. The groups are NAME of the first form, and NAME and the word of the second form.
 */
const guardedCall = /^ +\[\[ (?:-z \$(\w+)|\$(\w+) == (\w+)) \]\] \|\| \w+(?: (?:<<<)?"\$\w+")?$/gm;

/**
 * Returns the shell text of a preflight, without the calls that it would skip with these parameters, and without the functions that
 * nothing calls. For example, `[[ $ROLE == worker ]] || check_ports` becomes `:` on a worker.
 *
 * @param script reads a script by its name.
 * @param parameters all parameters that the preflight gets. A value that is not known yet leaves nothing out.
 */
export function preflightText(
  script: (name: string) => string,
  parameters: Readonly<Record<string, unknown>>,
): string {
  const read = (name: string): string => withoutComments(script(name));
  const wholeText = [
    ...libraries.flatMap((name) => read(name).match(functionDefinition) ?? []),
    parameters["ADOPT"] === undefined ? withoutAdoption : adoptionFiles.map(read).join(""),
    ...preflightFiles.map(read),
  ].join("");
  // A script declares an optional parameter as "${NAME:=}", so such a parameter is empty if it is missing. The value of any other variable
  // is unknown, because the script may set it.
  const isOptional = (name: string): boolean => wholeText.includes(`"\${${name}:=}"`);
  const knownValueOf = (name: string): unknown =>
    parameters[name] ?? (isOptional(name) ? "" : undefined);
  const withoutSkippedCalls = wholeText.replace(
    guardedCall,
    (line, testedIfEmpty: string | undefined, compared: string, word: string) => {
      const isSkipped =
        testedIfEmpty === undefined
          ? knownValueOf(compared) === word
          : knownValueOf(testedIfEmpty) === "";
      return isSkipped ? ":" : line;
    },
  );
  return withoutUnusedFunctions(withoutSkippedCalls);
}

/** Removes the functions that neither `run_step` nor the lines outside of functions name, directly or through other functions. */
function withoutUnusedFunctions(text: string): string {
  const functions = new Map(
    [...text.matchAll(functionDefinition)].map(([all, name]) => [name, all]),
  );
  const used = new Set(["run_step", ...text.replace(functionDefinition, "").split(/\W+/)]);
  // A loop over a Set also visits the words that are added meanwhile, and so follows calls to any depth.
  for (const name of used) {
    for (const word of functions.get(name)?.split(/\W+/) ?? []) used.add(word);
  }
  return text.replace(functionDefinition, (all, name: string) => (used.has(name) ? all : ""));
}
