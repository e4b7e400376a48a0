// What the rules of the shell's modules need to know about one script.
import { callsIn, type ShellNames } from "../shellCalls";
import { scopesOf } from "../shellSyntax";
import { jsonFaults, type JsonFault } from "./json";
import { variableUses, type VariableUse } from "./variables";

export interface Script extends ShellNames {
  /** Below components/scripts. */
  readonly path: string;
  /** Whether it begins a program, as a step does. No two such scripts are ever loaded together. */
  readonly isEntry: boolean;
  readonly variables: readonly VariableUse[];
  readonly jsonFaults: readonly JsonFault[];
  /** The variables, functions and scripts for which it has a line `# Exception for NAME: REASON`. */
  readonly exceptions: readonly string[];
}

export function readScript(path: string, text: string): Script {
  const scopes = scopesOf(path, text);
  const names = callsIn(scopes);
  return {
    ...names,
    path,
    isEntry: names.defines.includes("main") || path.startsWith("launch/"),
    variables: scopes.flatMap(variableUses),
    jsonFaults: scopes.flatMap(jsonFaults),
    exceptions: [...text.matchAll(/^ *# Exception for ([\w=-]+): \S/gm)].map(
      ([, name = ""]) => name,
    ),
  };
}
