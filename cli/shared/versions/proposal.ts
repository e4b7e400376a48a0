// Chooses the version of Kubernetes that `kubeadm-ha init` proposes: the newest minor version that is maintained, suits the pod network,
// and has had a patch release.
import { minor, patch } from "semver";

import { isTestedWithCilium } from "../../../config/constants/cilium";
import {
  daysToEndOfLife,
  highestKnownMinor,
  knownAsOf,
  knownMinors,
} from "../../../config/constants/knownMinors";
import { newestUpstreamRelease } from "../project/upstreamReleases";
import { say } from "../terminal/print";

const timeoutMilliseconds = 3000;

type Suitability = (release: string) => boolean;

/**
 * Proposes one of the releases that are built into kubeadm-ha (`knownMinors`), without network access.
 *
 * @param podNetwork the value of `network.cni.plugin`.
 * @param suitsHosts says whether the hosts can run a release.
 */
export function knownProposal(
  podNetwork: string,
  now: Date,
  suitsHosts: Suitability = () => true,
): string {
  return preferred(candidatesFor(podNetwork, now, suitsHosts));
}

/** Asks the Kubernetes project ("upstream") for its newest patch releases, and proposes one. Without an answer, built-in releases count. */
export async function upstreamProposal(
  podNetwork: string,
  now: Date,
  suitsHosts: Suitability = () => true,
): Promise<string> {
  const candidates = candidatesFor(podNetwork, now, suitsHosts);
  const answers = await Promise.all(
    candidates.map((known) => newestUpstreamRelease(minor(known), timeoutMilliseconds)),
  );
  const proposal = preferred(candidates.map((known, i) => answers[i] ?? known));
  // If upstream has not named the proposal, it is a built-in release, which may be out of date.
  if (!answers.includes(proposal)) {
    say(
      `The Kubernetes project could not be asked for its newest patch release, so the proposal is ${proposal}, as known on ${knownAsOf}.`,
    );
  }
  return proposal;
}

/**
 * Returns the newest built-in release of each of the two newest minor versions that still get fixes, the newer first. With Cilium, only
 * the minor versions that Cilium is tested with count, unless there are none.
 */
function candidatesFor(podNetwork: string, now: Date, suitsHosts: Suitability): string[] {
  const maintained = knownMinors
    .filter((known) => daysToEndOfLife(known, now) > 0)
    .map(({ newest }) => newest)
    .filter(suitsHosts);
  const tested = podNetwork === "cilium" ? maintained.filter(isTestedWithCilium) : [];
  return (tested.length > 0 ? tested : maintained).toReversed().slice(0, 2);
}

/**
 * Picks the first release that is not an X.Y.0, because the first patch release corrects the faults that early users have found.
 * `releases` is empty if every known minor version that suits the hosts has reached its end of life.
 */
function preferred(releases: readonly string[]): string {
  return releases.find((release) => patch(release) > 0) ?? releases[0] ?? highestKnownMinor.newest;
}
