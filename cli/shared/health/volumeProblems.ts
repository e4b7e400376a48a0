// The checks of `kubeadm-ha status` for what keeps pods from their local volumes.
import { posix } from "node:path";

import { missingVolumeFix } from "../../../components/text/missingVolume";
import { volumesDirectoryOf } from "../../../config/facts/topology";
import { volumeProvisioner } from "./expected";
import { hostFactsOf } from "./hostFacts";
import { hostMessage, type ProblemRules } from "./observations";

/** The rules about local volumes. */
export const volumeRules = {
  VolumeMoveUnfinished: ({ readings }) =>
    (readings.volumeMoves ?? []).map(({ claim, from, to }) => ({
      problem: `the move of ${claim} from ${from} to ${to} has not ended, so its pods may be down`,
      fix: `unless it is under way, finish it with \`kubeadm-ha volumes move ${claim} --to ${to}\`, or call it off with \`kubeadm-ha volumes cancel ${claim}\``,
    })),
  VolumeDiskMissing: (observations) =>
    hostFactsOf(observations)
      .filter(([, { volumeDiskMissing }]) => volumeDiskMissing)
      .map(([name]) => {
        const directory = observations.spec.localStorage?.directory;
        return hostMessage(
          name,
          `the disk for ${directory} is not mounted, so the volumes there do not work, and no volume is created`,
          `mount it; ${directory}/.not-mounted on that node says how to go on without the disk`,
        );
      }),
  VolumeDataMissing(observations) {
    const { localClaims = [], volumeMoves = [] } = observations.readings;
    const directory = volumesDirectoryOf(observations.spec) ?? "";
    const facts = new Map(hostFactsOf(observations));
    return localClaims.flatMap(({ name, node, path }) => {
      const { volumeDirectories, volumeDiskMissing } = facts.get(node) ?? {};
      // A move renames directories, and has a problem of its own, as a missing disk has.
      const isMoving = volumeMoves.some(({ from, to }) => node === from || node === to);
      if (volumeDirectories === undefined || volumeDiskMissing || isMoving) return [];
      // A node only lists the provisioner's directories.
      if (!path?.startsWith(posix.join(directory, "pvc-"))) return [];
      const [volume = ""] = posix.relative(directory, path).split("/");
      if (volumeDirectories.includes(volume)) return [];
      const problem = `the directory of the claim ${name} is gone, so its pods cannot start`;
      return hostMessage(node, problem, missingVolumeFix);
    });
  },
  VolumeProvisionerDown({ spec, readings: { pods } }) {
    if (volumesDirectoryOf(spec) === undefined || pods === undefined) return [];
    const own = pods.filter(({ name }) => name.startsWith(`kube-system/${volumeProvisioner}-`));
    return own.some(({ ready }) => ready)
      ? []
      : [`${volumeProvisioner} has no ready pod, so new claims get no volumes`];
  },
} satisfies ProblemRules;
