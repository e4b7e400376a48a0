// Builds the shell text of the preflight, the step that checks a host before anything is installed there. Pulumi's state stores this text
// twice for each host. To keep the state small, the code that would never run on a host is cut out of that host's text.
import { withoutComments } from "./compact";

/** The scripts of every preflight, in the order in which they are joined. "lib" stands for lib.sh below components/scripts/. */
const preflightFiles = [
  "lib",
  "peers",
  "sftp",
  "former-network",
  "former-installer",
  "preflight-owner",
  "preflight-servers",
  "preflight-routes",
  "preflight-ipv6",
  "preflight-firewall",
  "preflight-warnings",
  "preflight",
];
/** The scripts that only a host with the parameter `ADOPT` needs: a host of an existing cluster that the stack takes over. */
const adoptionFiles = ["etcd-service", "settings-digest", "adoptee"];
/** On every other host, these stubs replace the two functions of `adoptionFiles` that the other scripts call. */
const withoutAdoption = "is_adoptee() { false; }\nhas_changed_since_adopt() { false; }\n";
/** From these scripts, a preflight only gets the function definitions, without the lines between them. */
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
 * @param script returns the text of the script with this name.
 * @param parameters all parameters that the preflight gets. A call stays if its parameter is a Pulumi output, whose value is not known yet.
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
  // A script declares an optional parameter as "${NAME:=}", so such a parameter is empty if it is not given. Any other variable that is not
  // in `parameters` has an unknown value, because the script itself may set it.
  const isOptional = (name: string): boolean => wholeText.includes(`"\${${name}:=}"`);
  const knownValueOf = (name: string): unknown =>
    parameters[name] ?? (isOptional(name) ? "" : undefined);
  const withoutSkippedCalls = wholeText.replace(
    guardedCall,
    // A line of the form `-z $NAME` sets `testedIfEmpty`. A line of the form `$NAME == word` sets `compared` and `word`.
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

/** Removes the functions that are never reached from `run_step`, the entry point (lib.sh), or from the lines outside of functions. */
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
