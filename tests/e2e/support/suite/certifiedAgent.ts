import { readFileSync } from "node:fs";
import path from "node:path";

import type { Project } from "./project";
import type { Suite } from "./suite";

/** The socket of a project's agent. */
export const agentSocketOf = ({ home }: Project): string => path.join(home, "agent.sock");

/**
 * Starts an agent with ten keys, of which the third has a certificate. From then on the hosts accept nothing but that certificate.
 *
 * @returns what ends the agent.
 */
export async function startCertifiedAgent(
  project: Project,
  suite: Suite,
  hosts: readonly string[],
): Promise<() => void> {
  const script = `cd ~
    for name in authority key{0..9}; do ssh-keygen -q -t ed25519 -N '' -f $name; done
    ssh-keygen -q -s authority -I person -n admin -V +8h key2.pub
    eval "$(ssh-agent -a "$1")" >/dev/null
    ssh-add -q key?
    echo "$SSH_AGENT_PID"`;
  const agent = await project.output("bash", ["-ec", script, "bash", agentSocketOf(project)]);
  const authority = readFileSync(path.join(project.home, "authority.pub"), "utf8");
  const trust = `cat >/etc/ssh/authority.pub && rm ~admin/.ssh/authorized_keys &&
    echo 'TrustedUserCAKeys /etc/ssh/authority.pub' >/etc/ssh/sshd_config.d/authority.conf && systemctl reload ssh`;
  await Promise.all(hosts.map((host) => suite.outputOf(host, trust, authority)));
  return () => void process.kill(Number(agent));
}
