import { nodes, readyNodes } from "../support/cluster/nodes";
import { eventually } from "../support/eventually";
import { disturbUp, logged } from "../support/faults/disturbedRun";
import { expectAvailable } from "../support/restore/workload";
import { stackedCluster } from "../support/suite/stackedCluster";
import { suite } from "../support/suite/suites";
import {
  createCluster,
  cutPower,
  expectIntermediateEtcd,
  expectUpgraded,
  kubernetesVersion,
} from "../support/upgrade";
import { upWhileWriting } from "../support/writes/upWhileWriting";

const cluster = suite("stacked");

/** Kills a running step with all its processes. The pattern does not match the command that searches for it. */
const killStep = (): Promise<unknown> =>
  cluster.outputOf("cp1", "pkill -KILL -f '[/]usr/local/lib/kubeadm-ha/scripts/run update-'");

beforeAll(async () => {
  await createCluster(cluster, kubernetesVersion("1.36.7"));
  cluster.writeStackFile(kubernetesVersion("1.37.2"));
});

afterAll(() => cluster.removeHosts());

describe("an upgrade to the next minor versions of Kubernetes and etcd", () => {
  it("is refused while something stands against it, before any node is changed", async () => {
    const signal = (name: string) =>
      cluster.outputOf("w1", `kill -${name} "$(systemctl show --value -p MainPID kubelet)"`);
    await cluster.kubectl("create poddisruptionbudget web --selector=app=web --min-available=2");
    await signal("STOP");
    const output = await eventually(120, async () =>
      expect(await readyNodes(cluster)).not.toContain("w1"),
    )
      .then(() => cluster.failingUp())
      .finally(() => Promise.all([signal("CONT"), cluster.kubectl("delete pdb web")]));
    await stackedCluster(cluster).healthy();
    await expectAvailable(cluster, "web");
    expect(output).toContain("these prevent the upgrade from Kubernetes 1.36.7 to 1.37.2:");
    expect(output).toContain("w1: the node is not Ready");
    // The eviction API decides about budgets, when a node is drained.
    expect(output).not.toContain("PodDisruptionBudget");
    for (const { version } of (await nodes(cluster)).values()) expect(version).toBe("v1.36.7");
  });

  // A step logs these lines before it changes the state of its host.
  it.each([
    ["restarting with new settings", "its host loses its power", () => cutPower(cluster, "cp1")],
    ["upgrading the kubelet", "the step is killed", killStep],
  ])("fails when cp1 logs “%s” and %s", async (line, _, inject) => {
    const { code } = await disturbUp(
      cluster,
      logged(cluster, "cp1", `update-control-plane: ${line}`),
      inject,
    );
    expect(code).not.toBe(0);
  });

  it("is completed by the next run while a client writes", async () => {
    await upWhileWriting(cluster, "an upgrade to 1.37.2");
    await expectUpgraded(cluster, "1.37.2");
    await expectIntermediateEtcd(cluster, ["cp1", "cp2", "cp3"], "3.6.11");
    await stackedCluster(cluster).healthy();
    expect((await cluster.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
  });
});
