// The checks of `kubeadm-ha status` for what keeps pods from their local volumes.
import { failureText } from "../../../config/common/failure";
import type { ClusterProblem } from "./clusterProblems";
import { hostFactsOf } from "./hostFacts";
import type { Observations } from "./observations";

/** For each problem, a function that returns its messages. There are no messages if all is well. */
export const volumeRules = {
  VolumeMoveUnfinished: ({ readings }) =>
    (readings.volumeMoves ?? []).map(({ claim, from, to }) =>
      failureText(
        `the move of ${claim} from ${from} to ${to} has not ended, so its pods may be down`,
        `unless it is under way, finish it with \`kubeadm-ha volumes move ${claim} --to ${to}\`, or call it off with \`kubeadm-ha volumes cancel ${claim}\``,
      ),
    ),
  VolumeDiskMissing: (observations) =>
    hostFactsOf(observations)
      .filter(([, { volumeDiskMissing }]) => volumeDiskMissing)
      .map(([name]) => {
        const directory = observations.spec.localStorage?.directory;
        return failureText(
          `the disk for ${directory} is not mounted, so the volumes there do not work, and no volume is created`,
          `mount it; ${directory}/.not-mounted on that node says how to go on without the disk`,
          name,
        );
      }),
} satisfies Partial<Record<ClusterProblem, (observations: Observations) => readonly string[]>>;
