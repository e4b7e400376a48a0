// Cuts what can never run out of a program that Pulumi's state keeps.
import { withoutComments } from "./compact";

/** Matches a function of several lines, as shfmt writes it. */
const functionDefinition = /^(\w+)\(\) \{\n[^]*?^\}\n/gm;
/** Matches a line that only gives one variable a plain value. */
const plainAssignment = /^([A-Z]\w*)=([\w$/.-]*|'[^'\n]*')\n/gm;
const assignedName = /^(?:declare -g\w* |export )?([A-Z]\w*)=/gm;

/**
 * Joins scripts without the functions and variables that `start` never reaches, and without comments. The other lines outside a script's
 * functions stay if one of the variables that they set is used. In the first script and the last, they always stay.
 */
export function usedCode(scripts: readonly string[], start: string): string {
  const texts = scripts.map(withoutComments);
  const codeByName = new Map<string | undefined, string>();
  const rests = texts.map((text) => {
    const rest = [functionDefinition, plainAssignment].reduce((left, pattern) => {
      for (const [code, name] of left.matchAll(pattern)) codeByName.set(name, code);
      return left.replace(pattern, "");
    }, text);
    const names = [...rest.matchAll(assignedName)].map(([, name = ""]) => name);
    for (const name of names) codeByName.set(name, rest + (codeByName.get(name) ?? ""));
    return { rest, names };
  });
  const used = new Set([start, rests[0]?.rest, rests.at(-1)?.rest].join().split(/\W+/));
  // A loop over a Set also visits the words that are added meanwhile, and so follows calls to any depth.
  for (const name of used) {
    for (const word of codeByName.get(name)?.split(/\W+/) ?? []) used.add(word);
  }
  const ifUsed = (code: string, name: string): string => (used.has(name) ? code : "");
  return texts
    .map((text, index) => {
      const keepsRest =
        index === 0 ||
        index === texts.length - 1 ||
        rests[index]?.names.some((one) => used.has(one));
      const left = text.replace(functionDefinition, ifUsed).replace(plainAssignment, ifUsed);
      const definitions = [plainAssignment, functionDefinition].flatMap(
        (one) => left.match(one) ?? [],
      );
      return keepsRest ? left : definitions.join("");
    })
    .join("");
}
