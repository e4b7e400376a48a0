import { spawn } from "node:child_process";

import type { Status } from "../../../cli/shared/health/status";
import { clusterStatus } from "../../../lab/pulumi";
import { eventually } from "../support/eventually";
import { expectForgedVersionRefused } from "../support/faults/forgedVersion";
import { stackedCluster } from "../support/suite/stackedCluster";
import { suite } from "../support/suite/suites";

const stacked = suite("stacked");

async function status(...args: string[]): Promise<Status & { code: number; seconds: number }> {
  const { code, stdout, seconds } = await clusterStatus(stacked.lab, ["--json", ...args]);
  return { ...(JSON.parse(stdout) as Status), code, seconds };
}

/** Waits until the cluster is degraded with exactly these problems. @returns their texts. */
function degradedBy(names: readonly string[], ...args: string[]): Promise<string> {
  return eventually(60, async () => {
    const { code, problems, seconds } = await status(...args);
    const texts = problems.map(({ name, text }) => `${name}: ${text}`).join("\n");
    console.log(`after ${seconds.toFixed(1)} s:\n${texts}`);
    expect([code, problems.map(({ name }) => name)]).toEqual([1, names]);
    return texts;
  });
}

async function expectHealthy(...args: string[]): Promise<void> {
  expect(await status("--wait", "4m", ...args)).toMatchObject({ code: 0, problems: [] });
}

const createPod = () => stacked.kubectl("run waiting --image registry.lab/lab/web:1 -- serve");
const deletePod = () => stacked.kubectl("delete pod waiting --ignore-not-found");

beforeAll(async () => {
  await stacked.ensureCluster();
  await stackedCluster(stacked).healthy();
  await expectHealthy();
});

describe("kubeadm-ha status", () => {
  it("gives no false alarm in three runs beside a busy core", async () => {
    // The loop also ends by itself, in case this process is killed.
    const loop = spawn("bash", ["-c", "while ((SECONDS < 600)); do :; done"], { stdio: "ignore" });
    const runs = [];
    try {
      for (let i = 0; i < 3; i++) runs.push(await status());
    } finally {
      loop.kill();
    }
    console.log(`seconds: ${runs.map(({ seconds }) => seconds.toFixed(1)).join(" ")}`);
    expect(runs.map(({ code, problems, unchecked }) => [code, problems, unchecked])).toEqual(
      runs.map(() => [0, [], []]),
    );
  });

  it("shows no version for a worker that has stored a command as one, which the check before an upgrade refuses", async () => {
    const meanwhile = async (): Promise<void> => {
      const { nodes } = await status();
      const unknown = nodes.filter(({ version }) => !/^1\.\d+\.\d+/.test(version ?? ""));
      expect(unknown).toMatchObject([{ name: "w1", version: "none" }]);
    };
    await expectForgedVersionRefused(stacked, { meanwhile });
    await expectHealthy();
  });

  it("sees a worker that lacks disk space, and the pod that waits therefore", async () => {
    // The hosts share this machine's disk, so the threshold is raised. A soft threshold sets the condition at once, and within its grace
    // period deletes no pod and no image. A new kubelet does not wait for evictionPressureTransitionPeriod.
    const [file, kept] = ["/var/lib/kubelet/config.yaml", "/run/kubelet-config.scenario"];
    const threshold =
      "\nevictionSoft: {nodefs.available: 1Pi}\nevictionSoftGracePeriod: {nodefs.available: 1h}\n";
    await stacked.outputOf("w1", `cp -p ${file} ${kept}`);
    try {
      await stacked.outputOf("w1", `cat >>${file} && systemctl restart kubelet`, threshold);
      expect(await degradedBy(["NodeUnderPressure"])).toContain("DiskPressure on w1");
      await createPod();
      expect(await degradedBy(["NodeUnderPressure", "NoNodeForPods"])).toContain("default/waiting");
    } finally {
      await deletePod();
      await stacked.outputOf("w1", `mv ${kept} ${file} && systemctl restart kubelet`);
    }
    await expectHealthy();
  });

  it("is healthy without a worker for pods, but only while no pod waits", async () => {
    await stacked.kubectl("cordon w1");
    try {
      expect(await status()).toMatchObject({ code: 0 });
      await createPod();
      expect(await degradedBy(["NoNodeForPods"])).toContain("w1: cordoned");
    } finally {
      await deletePod();
      await stacked.kubectl("uncordon w1");
    }
  });

  it("sees a node whose flannel.1 was deleted, and prints a fix that works", async () => {
    await stacked.outputOf("w1", "ip link delete flannel.1");
    await eventually(30, () => stacked.outputOf("w1", "ip link show flannel.1"));
    const text = await degradedBy(["PodsUnreachable"]);
    expect(text).toContain("the pods on w1 cannot be reached from cp1, cp2, cp3");
    expect((await status("--probe")).probe?.failure).toContain(
      "`kubectl -n kube-flannel delete pod -l app=flannel --field-selector spec.nodeName=w1`",
    );
    const [, fix = ""] = /`kubectl (.*?)`/.exec(text) ?? [];
    await stacked.kubectl(fix);
    // This also deletes the test pods of the failed proof.
    await expectHealthy("--probe");
  });

  it("takes an etcd member that does not answer neither for fine nor for down", async () => {
    const host = (await stackedCluster(stacked).etcdLeader()) === "cp3" ? "cp2" : "cp3";
    const pid = await stacked.outputOf(host, "pgrep -xo etcd");
    await stacked.outputOf(host, `kill -STOP ${pid}`);
    const found = await status().finally(() => stacked.outputOf(host, `kill -CONT ${pid}`));
    console.log(`after ${found.seconds.toFixed(1)} s: ${JSON.stringify(found.problems)}`);
    expect(found.code).toBe(1);
    expect(found.etcd.find(({ name }) => name === host)?.state).toBe("unknown");
    expect(found.problems).toContainEqual(
      expect.objectContaining({
        name: "StatusIncomplete",
        text: `the etcd member on ${host} has not answered in time`,
      }),
    );
    expect(found.problems.filter(({ name }) => name.endsWith("Down"))).toEqual([]);
    await expectHealthy();
    await stackedCluster(stacked).healthy();
  });
});
