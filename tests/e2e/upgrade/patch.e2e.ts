import { gitopsFile, gitopsState, playFlux } from "../support/applications/gitops";
import { etcdctl } from "../support/cluster/etcd";
import { disturbUp, logged } from "../support/faults/disturbedRun";
import { etcdHosts } from "../support/suite/external";
import { planOf } from "../support/suite/plan";
import type { Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";
import { createCluster, cutPower, expectUpgraded, kubernetesVersion } from "../support/upgrade";

const cluster = suite("specialExternal");

const ordinary = (by: string): string =>
  `{ apiVersion: v1, kind: ConfigMap, metadata: { name: ordinary }, data: { by: ${by} } }`;
const ordinaryIsBy = (): Promise<string> =>
  cluster.kubectl("get configmap ordinary -o jsonpath={.data.by}");

/** Three external etcd members, one load balancer, one control plane and a worker. @param etcd Default: the product's. */
function withVersions(kubernetes: string, etcd?: string): Edit {
  return (stack) => {
    const { config } = stack;
    kubernetesVersion(kubernetes)(stack);
    config["kubeadm-ha:loadBalancer"].hosts?.splice(1);
    delete config["kubeadm-ha:loadBalancer"]["virtualIp"];
    config["kubeadm-ha:controlPlanes"].splice(1);
    config["kubeadm-ha:addons"] = [
      { name: "gitops", file: gitopsFile, bootstrap: true },
      { name: "ordinary", manifest: ordinary("stack") },
    ];
    if (etcd !== undefined) config["kubeadm-ha:etcd"]["version"] = etcd;
  };
}

beforeAll(async () => {
  await createCluster(cluster, withVersions("1.37.1", "3.6.8"));
  cluster.writeStackFile(withVersions("1.37.2"));
});

afterAll(() => cluster.removeHosts());

describe("a patch release of Kubernetes, and the next minor version of an external etcd", () => {
  it("are planned with all add-ons, of which a GitOps controller has changed two", async () => {
    expect(await gitopsState(cluster)).toBe("1 v1");
    await playFlux(cluster);
    await playFlux(cluster, ordinary("flux"));
    expect(await ordinaryIsBy()).toBe("flux");
    expect(await planOf(cluster)).toMatch(/appl(y|ies) all add-ons again/);
  });

  it("fail when the worker loses its power during its upgrade", async () => {
    const moment = logged(cluster, "w1", "update-worker: upgrading the kubelet");
    const { code } = await disturbUp(cluster, moment, () => cutPower(cluster, "w1"));
    expect(code).not.toBe(0);
  });

  it("have reached all members and nodes after the next run", async () => {
    await cluster.pulumiUp();
    await expectUpgraded(cluster, "1.37.2");
    for (const name of etcdHosts) {
      expect(await etcdctl(cluster, name, "endpoint status")).toContain(", 3.7.5, ");
      expect(await cluster.outputOf(name, "journalctl -t kubeadm-ha -o cat")).toContain(
        "etcd 3.6.11 comes before the next minor version",
      );
    }
    expect((await cluster.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
  });

  it("have applied the ordinary add-on again, and left the bootstrap alone", async () => {
    expect(await ordinaryIsBy()).toBe("stack");
    expect(await gitopsState(cluster)).toBe("3 v2");
  });
});
