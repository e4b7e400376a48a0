import { addGpuRuntime, runGpuPod } from "../support/cluster/gpuDropIn";
import { expectNoDrift } from "../support/hosts/drift";
import { expectClean } from "../support/hosts/leftovers";
import { kubernetes, type Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";
import { expectUpgraded } from "../support/upgrade";

const cluster = suite("pair");
const hosts = ["lb", "cp1", "w1"];

const workload = `apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: web
          image: registry.lab/lab/web:1
          args: [serve]
          readinessProbe: {httpGet: {port: 8080, path: /}, periodSeconds: 1}
          lifecycle: {preStop: {sleep: {seconds: 3}}}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec: {minAvailable: 1, selector: {matchLabels: {app: web}}}
`;

const docker: Edit = ({ config }) => {
  Object.assign(config["kubeadm-ha:containerd"] as object, {
    package: "containerd.io",
    openFiles: 16_384,
  });
};
const newest = kubernetes({ version: "1.38.0" });

/** Writes the stack file with these edits. The control plane takes the Deployment's pods while the worker is drained. */
function write(...edits: Edit[]): void {
  cluster.writeStackFile((stack) => {
    for (const entry of stack.config["kubeadm-ha:controlPlanes"]) entry["schedulable"] = true;
    for (const edit of edits) edit(stack);
  });
}

/** Runs `pulumi up` with these edits, while cp1 asks the Deployment twice a second. */
async function upWhileAsking(what: string, ...edits: Edit[]): Promise<void> {
  write(...edits);
  await cluster.addHosts();
  const address = await cluster.kubectl("get service web -o jsonpath={.spec.clusterIP}");
  const ask = `for ((i = 0; i < 4000; i++)); do curl -sf -m 2 -o /dev/null ${address} && echo $EPOCHREALTIME; sleep 0.5; done >/run/answers`;
  await cluster.outputOf(
    "cp1",
    "cat >/run/ask && systemd-run --quiet --collect --unit=ask bash /run/ask",
    ask,
  );
  const stop = (): Promise<string> =>
    cluster.outputOf("cp1", "systemctl stop ask; cat /run/answers; date +%s.%N");
  const { seconds } = await cluster.pulumiUp().catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  const times = (await stop()).split("\n").map(Number);
  const gap = Math.max(...times.slice(1).map((time, i) => time - (times[i] ?? 0)));
  console.log(
    `${what}: ${seconds.toFixed(0)} s; ${times.length - 1} answers, longest gap ${gap.toFixed(1)} s`,
  );
  expect(times.length).toBeGreaterThan(seconds / 2);
  expect(gap).toBeLessThan(10);
}

const runtimes = async (): Promise<string[]> =>
  (await cluster.kubectl("get nodes -o jsonpath={..containerRuntimeVersion}")).split(" ");

beforeAll(async () => {
  write();
  await cluster.freshHosts();
  await cluster.pulumiUp();
  await cluster.kubectl("apply -f -", { input: workload });
  await cluster.kubectl("rollout status deployment/web --timeout=100s");
});

afterAll(async () => {
  if (process.env["KUBEADM_HA_KEEP"] !== "1") await cluster.removeHosts();
});

describe("a cluster with Kubernetes 1.37 and Debian's containerd 1", () => {
  it("is upgraded to 1.38, the last version for containerd 1, while its Deployment answers", async () => {
    await upWhileAsking("1.38", newest);
    await expectUpgraded(cluster, "1.38.0");
    expect(await runtimes()).toEqual(Array(2).fill(expect.stringContaining("containerd://1.6.")));
  });

  it("changes to containerd.io while its Deployment answers", async () => {
    await upWhileAsking("containerd.io", docker, newest);
    expect(await runtimes()).toEqual(Array(2).fill("containerd://2.4.3"));
    await expectUpgraded(cluster, "1.38.0");
    await expectNoDrift(cluster, hosts);
  });

  it("takes a drop-in of version 4, and gives pods the stack's limit of open files", async () => {
    expect(await addGpuRuntime(cluster, "w1")).toBe(4);
    expect(await runGpuPod(cluster, "w1")).toBe(16_384);
  });

  it("leaves no containerd after pulumi destroy", async () => {
    await cluster.outputOf("w1", "rm /etc/containerd/conf.d/*");
    await cluster.pulumiDestroy();
    await expectClean(cluster, hosts);
    expect((await cluster.onHost("w1", "dpkg-query -W containerd.io")).stdout).toBe("");
  });
});
