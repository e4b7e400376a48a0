import { haproxyBackend, haproxySocket } from "../../../../components/render/loadBalancer/haproxy";
import type { Suite } from "../suite/suite";

/**
 * The state of each API server in HAProxy's statistics, by name: `UP` or `DOWN`, followed by a fraction while the state is about
 * to change.
 */
export async function serverStates(
  suite: Suite,
  balancer: string,
): Promise<ReadonlyMap<string, string>> {
  const text = await suite.outputOf(
    balancer,
    `echo 'show stat' | socat -T 2 stdio ${haproxySocket}`,
  );
  const [names, ...rows] = text.split("\n").map((line) => line.split(","));
  // The first line names the fields.
  const column = names?.indexOf("status") ?? -1;
  if (column < 0) throw new Error(`${balancer}: HAProxy reports no status:\n${text}`);
  return new Map(
    rows
      .filter(([section, name]) => section === haproxyBackend && name !== "BACKEND")
      .map((row) => [row[1] ?? "", row[column] ?? ""]),
  );
}
