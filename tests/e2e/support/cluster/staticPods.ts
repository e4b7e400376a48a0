import type { Suite } from "../suite/suite";

const staticPods = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];

/** When the static pods of control planes were last started, by `host pod`. */
export async function containerStarts(
  suite: Suite,
  hosts: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  const starts = new Map<string, string>();
  for (const host of hosts) {
    for (const pod of staticPods) {
      const command = `ps -o lstart= -p "$(pgrep -xo '${pod.slice(0, 15)}')"`;
      starts.set(`${host} ${pod}`, await suite.outputOf(host, command));
    }
  }
  return starts;
}

/**
 * Whether a static pod's former container has exited by itself, because it was the leader and could not renew its lease in time. A container
 * that was stopped logs a cancellation in place of the deadline.
 */
export async function lostLeadership(suite: Suite, host: string, pod: string): Promise<boolean> {
  const formerLog = `"$(ls -t /var/log/pods/kube-system_${pod}-*/${pod}/*.log | sed -n 2p)"`;
  const lines = await suite.outputOf(host, `grep -i 'failed to renew lease' ${formerLog} || true`);
  return lines.includes("deadline exceeded");
}

/** Whether a static pod's process has an argument. */
export async function runsWith(
  suite: Suite,
  host: string,
  pod: string,
  argument: string,
): Promise<boolean> {
  const command = `tr '\\0' '\\n' < /proc/$(pgrep -xo '${pod.slice(0, 15)}')/cmdline`;
  return (await suite.outputOf(host, command)).split("\n").includes(argument);
}
