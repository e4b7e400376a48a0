import { mirror } from "../../../../lab/mirror/mirror";
import type { Suite } from "../suite/suite";

const source = "/etc/apt/sources.list.d/security-update.sources";

/**
 * Lets `ubuntu-like` hosts see a security update of libc6 and containerd, and installs nothing. The versions of its packages end with
 * `+security1`. It also reaches hosts without internet access.
 */
export async function publishSecurityUpdate(suite: Suite, hosts: readonly string[]): Promise<void> {
  const entry = `Types: deb
URIs: http://${mirror.address}/security-update/
Suites: noble-security
Components: main
Signed-By: /etc/apt/trusted.gpg.d/lab.asc
`;
  // Only this source, because a host without internet access does not reach its others.
  const only = `-o Dir::Etc::sourcelist=${source} -o Dir::Etc::sourceparts=- --no-list-cleanup`;
  const command = `cat >${source} && apt-get -q ${only} --error-on=any update`;
  await Promise.all(hosts.map((host) => suite.outputOf(host, command, entry)));
}

/**
 * Runs the automatic update of each host, all at the same time. needrestart then restarts the services that use an updated library.
 *
 * @returns what each host has logged, in the order of the hosts.
 */
export function upgradeUnattended(suite: Suite, hosts: readonly string[]): Promise<string[]> {
  return Promise.all(
    hosts.map((host) => suite.outputOf(host, "unattended-upgrade --verbose 2>&1")),
  );
}
