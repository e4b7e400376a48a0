import { readFileSync } from "node:fs";
import path from "node:path";

import { checkout } from "../../../lab/lab";
import { expectLogs } from "../support/cluster/logs";
import { nodes } from "../support/cluster/nodes";
import { eventually } from "../support/eventually";
import { deploy, expectAvailable } from "../support/restore/workload";
import { entriesOf } from "../support/suite/smallCluster";
import { moved, type Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";
import { kubernetesVersion } from "../support/upgrade";

const cluster = suite("special");
const on = "control-plane-1";
const names = [on, "worker-1"];

/**
 * The example's first control plane and worker on the lab's hosts: with their addresses and login, and with the settings that containers need.
 *
 * @param version Default: the example's.
 */
function example(version?: string): Edit {
  return (stack) => {
    const text = readFileSync(path.join(checkout, "examples/Pulumi.kubeadm-guide.yaml"), "utf8");
    const { origin } = cluster;
    const file = moved(text, { ...origin, network: ["192.168.1", origin.network[1]] });
    file.config["kubeadm-ha:controlPlanes"].splice(1);
    file.config["kubeadm-ha:workers"].splice(1);
    for (const host of entriesOf(file)) {
      host.ssh = cluster.hostEntry(host.name, Number(host.address.split(".")[3])).ssh;
    }
    const own = file.config["kubeadm-ha:kubernetes"] as { version: string };
    Object.assign(stack.config, file.config, {
      "kubeadm-ha:ssh": stack.config["kubeadm-ha:ssh"],
      "kubeadm-ha:kubernetes": { ...(stack.config["kubeadm-ha:kubernetes"] as object), ...own },
    });
    kubernetesVersion(version ?? own.version)(stack);
  };
}

async function expectReadyNodes(version: string): Promise<void> {
  await eventually(60, async () => {
    expect([...(await nodes(cluster, on)).values()]).toMatchObject(
      names.map((name) => ({ name, ready: true, version: `v${version}` })),
    );
  });
}

beforeAll(async () => {
  cluster.writeStackFile(example());
  await cluster.freshHosts();
  await cluster.pulumiUp();
});

it("the example creates Ready nodes with Kubernetes 1.30, which run pods and show their logs", async () => {
  await expectReadyNodes("1.30.3");
  await deploy(cluster, "web", on);
  await expectLogs(cluster, "1.30.3");
});

it("a new version in the stack file upgrades them to 1.31", async () => {
  cluster.writeStackFile(example("1.31.4"));
  await cluster.pulumiUp();
  await expectReadyNodes("1.31.4");
  const list = `get pods -l tier=control-plane -o jsonpath='{.items[*].spec.containers[*].image}'`;
  await eventually(60, async () => {
    const images = (await cluster.kubectl(`-n kube-system ${list}`, { on })).split(" ");
    expect(images.map((image) => image.split(":").at(-1)).sort()).toEqual([
      "3.5.15-0",
      ...Array<string>(3).fill("v1.31.4"),
    ]);
  });
  await expectAvailable(cluster, "web", on);
  await expectLogs(cluster, "1.31.4");
});
