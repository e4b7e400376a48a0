// Builds the shell text of the preflight, the step that checks a host before anything is installed there. Pulumi's state stores this text
// twice for each host. To keep the state small, the code that would never run on a host is cut out of that host's text.
import { withoutComments } from "./compact";
import { scriptText, withImports } from "./scriptFiles";
import { usedCode } from "./usedCode";

/** On a host that the stack does not take over, these stubs replace the functions of adoptee.sh. */
const withoutAdoption =
  "is_adoptee() {\nfalse\n}\nhas_changed_since_adopt() {\nfalse\n}\nadvice_for_changed_host() {\n:\n}\n";

/**
 * Matches a call that a parameter can switch off: `[[ -z $NAME ]] || function` or `[[ $NAME == word ]] || function`, perhaps with variables
 * as arguments. The groups are NAME of the first form, and NAME and the word of the second form.
 */
const guardedCall = /^ +\[\[ (?:-z \$(\w+)|\$(\w+) == (\w+)) \]\] \|\| \w+(?: (?:<<<)?"\$\w+")*$/gm;

/**
 * Returns the shell text of a preflight, without the calls that it would skip with these parameters, and without the functions that
 * nothing calls. For example, `[[ $ROLE == worker ]] || check_ports` becomes `:` on a worker.
 *
 * @param parameters all parameters that the preflight gets. A call stays if its parameter is a Pulumi output, whose value is not known yet.
 */
export function preflightText(parameters: Readonly<Record<string, unknown>>): string {
  // A preflight records no baseline, although run_step names the functions for that.
  const names = withImports(["lib"], "preflight").filter((name) => name !== "baseline");
  const scripts = names.map((name) =>
    name === "adoptee" && parameters["ADOPT"] === undefined
      ? withoutAdoption
      : withoutComments(scriptText(name)),
  );
  return usedCode(withoutSkippedCalls(scripts, parameters), "run_step");
}

/** Returns the scripts with `:` in place of each call that these parameters switch off. */
export function withoutSkippedCalls(
  scripts: readonly string[],
  parameters: Readonly<Record<string, unknown>>,
): string[] {
  // A script declares an optional parameter as "${NAME:=}", so such a parameter is empty if it is not given. Any other variable that is not
  // in `parameters` has an unknown value, because the script itself may set it.
  const isOptional = (name: string): boolean =>
    scripts.some((text) => text.includes(`"\${${name}:=}"`));
  const knownValueOf = (name: string): unknown =>
    parameters[name] ?? (isOptional(name) ? "" : undefined);
  return scripts.map((text) =>
    text.replace(
      guardedCall,
      // A line of the form `-z $NAME` sets `testedIfEmpty`. A line of the form `$NAME == word` sets `compared` and `word`.
      (line, testedIfEmpty: string | undefined, compared: string, word: string) => {
        const isSkipped =
          testedIfEmpty === undefined
            ? knownValueOf(compared) === word
            : knownValueOf(testedIfEmpty) === "";
        return isSkipped ? ":" : line;
      },
    ),
  );
}
