import { attempt } from "../../../lab/process";
import { productCommand } from "../../../lab/pulumi";
import { nodes } from "../support/cluster/nodes";
import { sandboxImage } from "../support/cluster/sandboxImage";
import { createSnapshot, restoring } from "../support/restore/backup";
import { write, written } from "../support/restore/workload";
import type { Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";
import { kubernetesVersion } from "../support/upgrade";

const cluster = suite("special");
const [former, next] = ["1.33.4", "1.34.3"];

/** One control plane that takes pods, and the pool `database` with these workers. */
function withPool(version: string, workers: readonly string[], kubeletVersion?: string): Edit {
  return (stack) => {
    const { config } = stack;
    kubernetesVersion(version)(stack);
    config["kubeadm-ha:controlPlanes"] = config["kubeadm-ha:controlPlanes"]
      .slice(0, 1)
      .map((entry) => ({ ...entry, schedulable: true }));
    config["kubeadm-ha:pools"] = [{ name: "database", ...(kubeletVersion && { kubeletVersion }) }];
    config["kubeadm-ha:workers"] = workers.map((name, i) => ({
      ...cluster.hostEntry(name, 21 + i),
      pool: "database",
    }));
  };
}

async function versions(): Promise<Record<string, string>> {
  const all = [...(await nodes(cluster)).values()];
  return Object.fromEntries(all.map(({ name, version }) => [name, version.slice(1)]));
}

/** What a command prints, which must succeed. */
async function command(name: string, ...flags: string[]): Promise<string> {
  const { program, args, options } = await productCommand(cluster.lab, name, flags);
  const result = await attempt(program, args, options);
  expect(result).toMatchObject({ code: 0 });
  return result.stdout;
}

const database = (): Promise<string> =>
  cluster.kubectl(
    "get pods -l app=database -o jsonpath='{.items[*].metadata.uid} {.items[*].status.containerStatuses[0].containerID}'",
  );
const containerd = (): Promise<string> =>
  cluster.outputOf("w1", "systemctl show -p MainPID --value containerd");

let snapshot: string;

beforeAll(async () => {
  cluster.writeStackFile(withPool(former, ["w1"]));
  await cluster.freshHosts();
  await cluster.pulumiUp();
  const image = await sandboxImage(cluster, "cp1");
  const onW1 = {
    spec: { template: { spec: { nodeSelector: { "kubernetes.io/hostname": "w1" } } } },
  };
  await cluster.kubectl(`create deployment database --image=${image} --replicas=0`);
  await cluster.kubectl(`patch deployment database -p '${JSON.stringify(onW1)}'`);
  await cluster.kubectl("scale deployment database --replicas=1");
  await cluster.kubectl("rollout status deployment database --timeout=120s");
});
afterAll(() => cluster.removeHosts());

it("an upgrade leaves a held pool its kubelet, its containerd and its pods", async () => {
  const before = [await database(), await containerd()];
  expect(before[0]).toContain("containerd://");
  cluster.writeStackFile(withPool(next, ["w1"], former));
  const { output } = await cluster.pulumiUp();
  expect(output).toContain("hold the pool database behind the control planes");
  expect(await versions()).toEqual({ cp1: next, w1: former });
  expect([await database(), await containerd()]).toEqual(before);
});

it("a new worker of the pool joins with the older kubelet, and nothing counts as wrong", async () => {
  snapshot = await createSnapshot(cluster);
  cluster.writeStackFile(withPool(next, ["w1", "w2"], former));
  await cluster.addHosts();
  await cluster.pulumiUp();
  expect(await versions()).toEqual({ cp1: next, w1: former, w2: former });
  expect(await cluster.outputOf("w2", "kubeadm version -o short")).toBe(`v${next}`);
  expect(await command("status", "--wait", "2m")).toContain(
    `w1, w2: ${former}, held by the pool database`,
  );
  await command("drift");
});

it("after a restore the pool is still held, also the worker that the snapshot does not know", async () => {
  await write(cluster, "after");
  cluster.writeStackFile((stack) => {
    withPool(next, ["w1", "w2"], former)(stack);
    restoring({ from: snapshot, reason: "older than w2", evenIfHealthy: true })(stack);
  });
  await cluster.pulumiUp();
  expect(await written(cluster)).toEqual([]);
  expect(await versions()).toEqual({ cp1: next, w1: former, w2: former });
  expect(await command("status", "--wait", "2m")).toContain(
    `w1, w2: ${former}, held by the pool database`,
  );
  await cluster.kubectl("rollout status deployment database --timeout=120s");
});

it("the pool follows later, with a drain", async () => {
  const before = await database();
  cluster.writeStackFile(withPool(next, ["w1", "w2"]));
  const { output } = await cluster.pulumiUp();
  expect(output).toContain(`take the kubelet from ${former} to ${next} on w1 and w2`);
  expect(await versions()).toEqual({ cp1: next, w1: next, w2: next });
  await cluster.kubectl("rollout status deployment database --timeout=120s");
  expect(await database()).not.toBe(before);
  expect(await cluster.kubectl("get nodes -o jsonpath='{.items[*].spec.unschedulable}'")).toBe("");
});
