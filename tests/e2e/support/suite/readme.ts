import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import path from "node:path";

import yaml from "js-yaml";
import { minor } from "semver";

import { knownProposal } from "../../../../cli/shared/versions/proposal";
import { ReleaseServer } from "../../../support/releaseServer";
import { commandsBelow, withLabPassphrase } from "../runbooks/manual";
import { settingsOf, type Project } from "./project";
import type { Edit } from "./stackFile";
import { three, threeMachines, ubuntuMachines } from "./threeMachines";

const releases = new ReleaseServer();

const labSettingsOf = ({ home }: Project): string => path.join(home, "lab.yaml");

/**
 * Gives a project what the README asks for: three new machines like Ubuntu, an SSH key for them, and the tarball.
 *
 * @param edit tells the lab which optional images the machines will need.
 */
export async function prepareForReadme(project: Project, edit?: Edit): Promise<void> {
  three.writeStackFile((stack) => [threeMachines, edit].forEach((one) => one?.(stack)));
  await project.packInClone();
  await ubuntuMachines();
  const { ssh, kubernetes, containerd, network } = settingsOf(three);
  // Upstream's newest patch release is the one that the lab has. So the version is left to `init`, if it proposes that minor version.
  const labMinor = minor(kubernetes.version);
  releases.answers = { [`1.${labMinor}`]: `v${kubernetes.version}` };
  await releases.start();
  const proposal = knownProposal(network.cni.plugin, new Date());
  if (minor(proposal) === labMinor) delete kubernetes.version;
  writeFileSync(labSettingsOf(project), yaml.dump({ kubernetes, containerd }));
  mkdirSync(path.join(project.home, ".ssh"));
  copyFileSync(ssh.privateKeyFile, path.join(project.home, ".ssh", "id_ed25519"));
}

/**
 * The README's commands with the lab's addresses. `init` has no terminal, and gets the settings that containers need as hosts.
 *
 * @param options further options of `init`.
 */
export function readmeCommands(project: Project, options = ""): string[] {
  const commands = commandsBelow("README.md", "Create a cluster").map((command) =>
    command
      .replaceAll("192.168.1.", `${three.origin.network[1]}.`)
      .replace(/kubeadm-ha init .*/, `$& --yes --settings ${labSettingsOf(project)} ${options}`),
  );
  return [`export KUBEADM_HA_RELEASES_URL=${releases.url}`, ...withLabPassphrase(commands)];
}
