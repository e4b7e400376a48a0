import { factsOf } from "./cluster";
import type { HostFacts } from "./facts";
import type { Seen } from "./seen";

/** The facts of each host by its name. They include the workers that were asked what waits for a maintenance. */
export function hostFactsOf({ answers, waiting }: Seen): readonly (readonly [string, HostFacts])[] {
  const otherHosts = [...answers.keys()].map((name) => [name, factsOf(answers, name)] as const);
  const workers = [...(waiting?.facts ?? [])].filter(([name]) => !answers.has(name));
  return [...otherHosts, ...workers];
}
