import { containerdDatabases, zeroFirstPages } from "../../../support/containerdDatabases";
import type { Suite } from "../suite/suite";
import { repair } from "./repair";

/**
 * Zeroes the beginning of each of containerd's databases in turn, and expects that `kubeadm-ha repair` cures the node. containerd keeps
 * running with such a database. The repair's smoke test shows that containers start again.
 *
 * @param node a node of a healthy cluster. All its pods restart twice.
 */
export async function expectZeroedDatabasesRepaired(suite: Suite, node: string): Promise<void> {
  for (const database of containerdDatabases) {
    const damage = zeroFirstPages(`/var/lib/containerd/${database}`);
    await suite.outputOf(
      node,
      `systemctl stop containerd && ${damage} && systemctl start containerd`,
    );
    const result = await repair(suite, [node, "--yes"]);
    if (result.code !== 0) throw new Error(`${database}:\n${result.output}`);
    expect({ database, state: result.state, cause: result.findings[0] }).toMatchObject({
      database,
      state: "repaired",
      cause: {
        part: "containerd",
        code: "damaged",
        error: expect.stringContaining("invalid database"),
      },
    });
  }
}
