import { Failure } from "../../../config/common/failure";
import { hostEntriesOf, type HostEntry } from "../../../config/facts/topology";
import type { StackSettings } from "../../../config/settings/stackSettings";

/** Looks up the host that the user has named on the command line. @throws Failure if the cluster has no such host. */
export function namedHost(
  { spec, lostHosts }: Pick<StackSettings, "spec" | "lostHosts">,
  name: string,
  { mayBeGone = false }: { readonly mayBeGone?: boolean } = {},
): HostEntry {
  const entries = [...hostEntriesOf(spec), ...(mayBeGone ? lostHosts : [])];
  const entry = entries.find(({ host }) => host.name === name);
  if (entry !== undefined) return entry;
  const isLost = lostHosts.some(({ host }) => host.name === name);
  const problem = isLost ? `${name} is marked as gone` : `${spec.name} has no host ${name}`;
  throw new Failure(problem, `choose one of ${entries.map(({ host }) => host.name).join(", ")}`);
}
