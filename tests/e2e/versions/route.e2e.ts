import { readFileSync } from "node:fs";
import path from "node:path";

import { checkout } from "../../../lab/lab";
import { attempt, type Result } from "../../../lab/process";
import { productCommand } from "../../../lab/pulumi";
import { journal } from "../support/cluster/journal";
import { expectLogs } from "../support/cluster/logs";
import { eventually } from "../support/eventually";
import { logged } from "../support/faults/disturbedRun";
import { moved, type Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";
import { expectIntermediateEtcd, expectUpgraded, kubernetesVersion } from "../support/upgrade";
import { upWhileWriting } from "../support/writes/upWhileWriting";
import { deployWeb, startVisitor } from "../support/writes/visitor";
import { startWriter } from "../support/writes/writer";
import { gapIn } from "../support/writes/writes";

const cluster = suite("special");
const target = "1.35.12";
const three = ["cp1", "cp2", "cp3"];

/**
 * The example on the lab's hosts, with one worker and the settings that containers need.
 *
 * @param version Default: the example's.
 */
function example(controlPlanes: readonly string[], version?: string, settings?: object): Edit {
  return (stack) => {
    const text = readFileSync(path.join(checkout, "examples/Pulumi.kubeadm-guide.yaml"), "utf8");
    const { origin } = cluster;
    const { config } = moved(text, { ...origin, network: ["192.168.1", origin.network[1]] });
    config["kubeadm-ha:loadBalancer"].hosts = [cluster.hostEntry("lb", 10)];
    config["kubeadm-ha:controlPlanes"] = controlPlanes.map((name, i) => ({
      ...cluster.hostEntry(name, 11 + i),
      // The Deployment needs a second node while the worker is drained.
      schedulable: true,
    }));
    config["kubeadm-ha:workers"] = [cluster.hostEntry("w1", 21)];
    const own = config["kubeadm-ha:kubernetes"] as { version: string };
    Object.assign(stack.config, config, {
      "kubeadm-ha:ssh": stack.config["kubeadm-ha:ssh"],
      "kubeadm-ha:kubernetes": { ...(stack.config["kubeadm-ha:kubernetes"] as object), ...own },
    });
    kubernetesVersion(version ?? own.version, settings)(stack);
  };
}

/** Runs `kubeadm-ha upgrade`, and prints its own lines as they come. */
async function upgrade(...args: string[]): Promise<Result> {
  const { program, args: all, options } = await productCommand(cluster.lab, "upgrade", args);
  const onLine = (line: string): void => {
    if (/^(Run \d|The |No |error|warning| {2}\S)/.test(line))
      process.stdout.write(`${new Date().toISOString().slice(11, 19)} ${line}\n`);
  };
  return attempt("nice", ["-n", "10", program, ...all], { ...options, onLine, timeout: 3000 });
}

const stackFile = (): string => readFileSync(cluster.lab.stackFile, "utf8");

beforeAll(async () => {
  cluster.writeStackFile(example(["cp1"]));
  await cluster.freshHosts();
  await cluster.pulumiUp();
  await deployWeb(cluster);
});

afterAll(() => cluster.removeHosts());

it("the example creates nodes with Kubernetes 1.30, which run pods and show their logs", async () => {
  await expectLogs(cluster, "1.30.3");
});

it("a route to a release that the mirror lacks names its packages and images, and does not begin", async () => {
  const before = stackFile();
  const { code, stdout } = await upgrade("1.34.1", "--yes");
  expect(code).toBe(1);
  expect(stdout).toMatch(/^ {2}4\. +Kubernetes 1\.34\.1 +etcd 3\.5\.32, then 3\.6\.4$/m);
  expect(stdout.match(/(?<=^ {2})kube\w+ +\S+$/gm)).toEqual(
    ["kubeadm", "kubectl", "kubelet"].map((name) => `${name}  1.34.1`),
  );
  expect(stdout.match(/(?<=^ {2}registry\.k8s\.io\/)\S+/gm)).toEqual([
    ...["apiserver", "controller-manager", "scheduler", "proxy"].map(
      (one) => `kube-${one}:v1.34.1`,
    ),
    "etcd:3.6.4-0",
  ]);
  expect(stackFile()).toBe(before);
});

it(
  "one command takes the cluster to 1.35, and continues after a run has failed",
  async () => {
    const before = stackFile();
    const begin = Date.now();
    const writer = await startWriter(cluster, { on: "w1" });
    const stopVisitor = await startVisitor(cluster, "web");

    // The worker's step is killed in the first run, when the control plane has 1.31 already.
    const first = upgrade(target, "--yes");
    const moment = logged(cluster, "w1", "update-worker: upgrading the kubelet");
    let hasEnded = false;
    void first.finally(() => (hasEnded = true));
    await eventually(600, async () => hasEnded || (await moment(begin)));
    await cluster.onHost("w1", "pkill -KILL -f '[/]usr/local/lib/kubeadm-ha/scripts/run update-'");
    const failed = await first;
    expect(failed.stderr).toContain("the run for Kubernetes 1.31.4 has not finished");
    expect(stackFile()).toBe(before.replace("version: 1.30.3", "version: 1.31.4"));

    // On a machine with cgroup v1, Kubernetes 1.35 needs `failCgroupV1`, which 1.30 does not have.
    cluster.writeStackFile(example(["cp1"], "1.31.4"));
    // That setting restarts the kubelet of cp1, which has all pods since the worker's drain. So one of each must be able to move back.
    await cluster.kubectl("uncordon w1");
    const edited = stackFile();
    const { code, stdout, stderr } = await upgrade(target, "--yes");
    if (code !== 0) throw new Error(stdout + stderr);
    expect(stdout.match(/(?<=^Run \d of 5: Kubernetes ).*/gm)).toEqual([
      ...["1.31.4", "1.32.3", "1.33.4", "1.34.3"],
      target,
    ]);
    await writer.steady(Date.now());
    const visitGap = gapIn(await stopVisitor());
    const { lost, acknowledged, attempted, gap } = await writer.stop();
    process.stdout.write(
      `1.30 to 1.35 with one control plane: ${((Date.now() - begin) / 1000).toFixed(0)} s; gap: ${gap.toFixed(1)} s, ${acknowledged} of ${attempted} acknowledged, ${lost.length} lost; the Deployment's gap: ${visitGap.toFixed(1)} s\n`,
    );
    expect(lost).toEqual([]);
    expect(visitGap).toBeLessThan(10);
    expect(stackFile()).toBe(edited.replace("version: 1.31.4", `version: ${target}`));
    await expectUpgraded(cluster, target);
    await expectLogs(cluster, target);
    await expectIntermediateEtcd(cluster, ["cp1"], "3.5.32");
  },
  3600 * 1000,
);

it("afterwards neither the command nor a run has anything to do", async () => {
  const { code, stdout } = await upgrade(target);
  expect([code, stdout]).toEqual([0, `The cluster e2e-special has Kubernetes ${target}.\n`]);
  await cluster.pulumiPreview(["--expect-no-changes"]);
});

// Kubernetes 1.37 would bring this release of etcd. The tag brings it without the versions in between, which the lab has to compile.
it("three control planes get etcd 3.7 through 3.6.11 in one run, minutes after etcd 3.5", async () => {
  cluster.writeStackFile(example(three, target));
  await cluster.addHosts();
  await cluster.pulumiUp();

  const begin = Date.now();
  cluster.writeStackFile(example(three, target, { etcd: { local: { imageTag: "3.7.0-0" } } }));
  const stopVisitor = await startVisitor(cluster, "web");
  const { output } = await upWhileWriting(cluster, "etcd 3.6.8 to 3.7.5 with three control planes");
  const visitGap = gapIn(await stopVisitor());
  process.stdout.write(`the Deployment's gap: ${visitGap.toFixed(1)} s\n`);
  expect(visitGap).toBeLessThan(10);
  expect(output).toContain("etcd must run 3.6.11 before 3.7.0");
  await expectIntermediateEtcd(cluster, three, "3.6.11");
  expect((await journal(cluster, "cp1", begin)).map(([, text]) => text)).toContain(
    "check-members: writing empty entries until etcd's log has none of etcd 3.5",
  );
  for (const host of three) {
    expect(await cluster.outputOf(host, "curl -s http://127.0.0.1:2381/metrics")).toContain(
      'etcd_server_version{server_version="3.7.5"} 1',
    );
  }
});
