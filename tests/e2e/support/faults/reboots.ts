import type { Suite } from "../suite/suite";
import { reboot } from "./machines";

/** When the systemd of each host was started. */
export async function bootsOf(suite: Suite, names: readonly string[]): Promise<readonly string[]> {
  const command = "systemctl show --value --property UserspaceTimestampMonotonic";
  return Promise.all(names.map((host) => suite.outputOf(host, command)));
}

/** Reboots hosts at the same time. @throws if the systemd of one of them has not restarted. */
export async function rebooted(suite: Suite, names: readonly string[]): Promise<void> {
  const before = await bootsOf(suite, names);
  await reboot(suite, names);
  const after = await bootsOf(suite, names);
  names.forEach((name, i) => {
    if (after[i] === before[i]) throw new Error(`${name} has not been rebooted`);
  });
}
