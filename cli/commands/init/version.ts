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
import { newestUpstreamRelease } from "../../shared/project/upstreamReleases";
import { say } from "../../shared/terminal/print";

const timeoutMilliseconds = 3000;

/** The proposal from the releases that kubeadm-ha knows, without network access. @param podNetwork the value of `network.cni.plugin`. */
export function knownProposal(podNetwork: string, now: Date): string {
  return preferred(candidatesFor(podNetwork, now));
}

/** The proposal from upstream's newest patch releases. If upstream does not answer, it prints a note, and uses the known releases. */
export async function upstreamProposal(podNetwork: string, now: Date): Promise<string> {
  const candidates = candidatesFor(podNetwork, now);
  const answers = await Promise.all(
    candidates.map((known) => newestUpstreamRelease(minor(known), timeoutMilliseconds)),
  );
  const proposal = preferred(candidates.map((known, i) => answers[i] ?? known));
  // A proposal that is not among the answers comes from our own list.
  if (!answers.includes(proposal)) {
    say(
      `The Kubernetes project could not be asked for its newest patch release, so the proposal is ${proposal}, as known on ${knownAsOf}.`,
    );
  }
  return proposal;
}

/**
 * The newest known releases of the two newest minor versions that still get fixes, the newer first. If the pod network is tested with
 * any such version, only those count.
 */
function candidatesFor(podNetwork: string, now: Date): string[] {
  const maintained = knownMinors
    .filter((known) => daysToEndOfLife(known, now) > 0)
    .map(({ newest }) => newest);
  const tested = podNetwork === "cilium" ? maintained.filter(isTestedWithCilium) : [];
  return (tested.length > 0 ? tested : maintained).toReversed().slice(0, 2);
}

/** A minor version is proposed from its first patch release on, which corrects the faults that its first users have found. */
function preferred(releases: readonly string[]): string {
  return releases.find((release) => patch(release) > 0) ?? releases[0] ?? highestKnownMinor.newest;
}
