import { hostNamed, readStack } from "../../../../lab/stack";
import { eventually } from "../eventually";
import type { Suite } from "../suite/suite";
import { greeting, holdUnauthenticated, type Held } from "./loopback";

const dropIn = "/etc/ssh/sshd_config.d/kha-e2e.conf";

/** The port on the loopback address where a host's SSH is published. */
function sshPortOf({ lab }: Suite, host: string): number {
  return hostNamed(readStack(lab), host, lab).port;
}

/**
 * Ends the SSH session of the running step on a host, like a lost connection: the client notices it, the step does not.
 */
export async function cutSessionOfStep(suite: Suite, host: string): Promise<void> {
  // The lock contains the process id of the step's shell. Its ancestors are timeout, sudo and the login shell.
  await suite.outputOf(
    host,
    `pid=$(cat /run/kubeadm-ha/lock)
    until [[ $(ps -o comm= -p "$pid") == sshd ]]; do
      pid=$(ps -o ppid= -p "$pid" | tr -d ' ')
      [[ -n $pid && $pid != 1 ]] || exit 1
    done
    kill -KILL "$pid"`,
  );
}

/**
 * Limits a host's SSH server to one unauthenticated connection (MaxStartups), and makes it log each rejected one.
 */
export async function limitStartups(suite: Suite, host: string): Promise<void> {
  await suite.outputOf(host, `cat > ${dropIn}`, "MaxStartups 1:100:1\nLogLevel VERBOSE\n");
  await suite.outputOf(host, "systemctl reload ssh");
}

/** Undoes {@link limitStartups}. */
export async function unlimitStartups(suite: Suite, host: string): Promise<void> {
  await suite.outputOf(host, `rm -f ${dropIn} && systemctl reload ssh`);
}

/** Opens the only unauthenticated connection that a limited host accepts: others are rejected until it is closed. */
export async function occupyStartups(suite: Suite, host: string): Promise<Held> {
  const port = sshPortOf(suite, host);
  return eventually(30, async () => {
    const held = await holdUnauthenticated(port);
    // If another connection is accepted, the server still uses its old settings.
    const next = await greeting(port);
    if (!next.startsWith("SSH-2.0-")) return held;
    await held.close();
    throw new Error(`${host}: the SSH server still accepts a second connection: ${next}`);
  });
}

/** How many connections a limited host has rejected. @param since milliseconds since 1970. */
export async function rejectedConnections(
  suite: Suite,
  host: string,
  since: number,
): Promise<number> {
  const from = `@${(since / 1000).toFixed(3)}`;
  const count = `journalctl -t sshd --since ${from} --no-pager | grep -c 'past MaxStartups' || true`;
  return Number(await suite.outputOf(host, count));
}

/** Takes the SFTP subsystem away from a host's SSH server, as some hardening guides do. */
export async function removeSftp(suite: Suite, host: string): Promise<void> {
  await suite.outputOf(
    host,
    "sed -i '/^Subsystem/d' /etc/ssh/sshd_config && systemctl reload ssh && ! sshd -T | grep -i ^subsystem",
  );
}
