import { readStack } from "../../../../lab/stack";
import { eventually } from "../eventually";
import type { Suite } from "../suite/suite";

/**
 * Reads a log on every node through every API server: that of kube-proxy, which begins with its version.
 *
 * @param version the version of Kubernetes, without a leading v.
 */
export async function expectLogs(suite: Suite, version: string): Promise<void> {
  const { hosts } = readStack(suite.lab);
  const controlPlanes = hosts.filter(({ role }) => role === "controlPlane");
  const count = controlPlanes.length + hosts.filter(({ role }) => role === "worker").length;
  for (const { name: on, address } of controlPlanes) {
    const kubectl = (args: string): Promise<string> =>
      suite.kubectl(`--server https://${address}:6443 -n kube-system ${args}`, { on });
    // After an upgrade, kube-proxy's last pods may still be starting.
    await eventually(60, async () => {
      const pods = (await kubectl("get pods -l k8s-app=kube-proxy -o name")).split("\n");
      expect(pods).toHaveLength(count);
      for (const pod of pods) expect(await kubectl(`logs ${pod}`)).toContain(`v${version}`);
    });
  }
}
