import { factsOf } from "./cluster";
import type { HostFacts } from "./facts";
import type { Observations } from "./observations";

/**
 * Returns what each host has reported to `kubeadm-ha status`, by the host's name. Workers are missing from `answers`, because they are
 * only asked later, about pending updates. Their facts are added here.
 */
export function hostFactsOf({
  answers,
  waiting,
}: Observations): readonly (readonly [string, HostFacts])[] {
  const otherHosts = [...answers.keys()].map((name) => [name, factsOf(answers, name)] as const);
  const workers = [...(waiting?.facts ?? [])].filter(([name]) => !answers.has(name));
  return [...otherHosts, ...workers];
}
