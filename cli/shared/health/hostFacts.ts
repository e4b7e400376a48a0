import { factsOf } from "./cluster";
import type { HostFacts } from "./facts";
import type { Observations } from "./observations";

/**
 * Returns what each host has reported to `kubeadm-ha status`, by the host's name. The command asks in two rounds. `answers` is from the
 * first round, which leaves the workers out. `waiting` is from the second, which asks about pending updates and includes workers.
 */
export function hostFactsOf({
  answers,
  waiting: pendingUpdates,
}: Observations): readonly (readonly [string, HostFacts])[] {
  const otherHosts = [...answers.keys()].map((name) => [name, factsOf(answers, name)] as const);
  const workers = [...(pendingUpdates?.facts ?? [])].filter(([name]) => !answers.has(name));
  return [...otherHosts, ...workers];
}
