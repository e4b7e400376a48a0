import { hardened } from "../support/cluster/hardening";
import { sandboxImage } from "../support/cluster/sandboxImage";
import { eventually } from "../support/eventually";
import { isolate, reboot, reconnect } from "../support/faults/machines";
import { failureOf } from "../support/messages/stepFailure";
import { createSnapshot, restoring } from "../support/restore/backup";
import { forgetWritten, write, written } from "../support/restore/workload";
import { controlPlanes, stackedCluster } from "../support/suite/stackedCluster";
import { suite } from "../support/suite/suites";

const stacked = suite("stacked");
const { healthy } = stackedCluster(stacked);

const label = "label namespace legacy pod-security.kubernetes.io/enforce=privileged";
/** The pod range that the worker's Node has in the snapshot. */
let formerRange: string;

const podRange = (): Promise<string> => stacked.kubectl("get node w1 -o jsonpath={.spec.podCIDR}");

/** Starts a pod that does not meet the Pod Security Standard `restricted`. @returns its address. */
async function startPod(name: string, nodeName: string): Promise<string> {
  const overrides = JSON.stringify({ spec: { nodeName, terminationGracePeriodSeconds: 0 } });
  const run = `run ${name} --image=${await sandboxImage(stacked)} --overrides='${overrides}'`;
  // A pod needs its namespace's service account.
  await eventually(60, () => stacked.kubectl(`-n legacy ${run}`));
  await eventually(120, () =>
    stacked.kubectl(`-n legacy wait pod/${name} --for=condition=Ready --timeout=5s`),
  );
  return stacked.kubectl(`-n legacy get pod ${name} -o jsonpath={.status.podIP}`);
}

/** The first three numbers of an address or a range. */
const networkOf = (address: string): string => address.replace(/\.[^.]+$/, "");

beforeAll(async () => {
  await stacked.ensureCluster();
  await forgetWritten(stacked);
  await stacked.kubectl("create namespace legacy");
  await startPod("agent", "cp2");
  await write(stacked, "before");
  formerRange = await podRange();
  const from = await createSnapshot(stacked);
  await write(stacked, "after");
  await stacked.kubectl(label);

  // The worker registers a new Node, which gets another range, and a pod gives its bridge that range.
  await stacked.kubectl("delete node w1");
  await reboot(stacked, ["w1"]);
  await healthy();
  expect(networkOf(await startPod("moved", "w1"))).not.toBe(networkOf(formerRange));

  // The profile is the second edit: it changes arguments of the API servers, and settings of the kubelets.
  stacked.writeStackFile((stack) => {
    restoring({ from, reason: `back to ${from}`, evenIfHealthy: true })(stack);
    hardened(stack);
  });
});

// Other scenarios expect a cluster that has never had the profile.
afterAll(() => stacked.removeHosts());

describe("a restore from before the hardened profile", () => {
  it("brings all control planes back with their new arguments, although a worker is down", async () => {
    // A host that is switched off would lose its bridge.
    await isolate(stacked, "w1");
    const output = await stacked.failingUp().finally(() => reconnect(stacked, "w1"));
    expect(failureOf(output, "w1").fix).toContain("maintenance: true");
    for (const name of controlPlanes) {
      expect(await stacked.outputOf(name, "curl -sSkm 5 https://127.0.0.1:6443/readyz")).toBe("ok");
      expect(await stacked.outputOf(name, "pgrep -ax kube-apiserver")).toContain("hardened-");
    }
    expect(await written(stacked)).toEqual(["before"]);
  });

  it("is finished by the next run, which names the pod whose namespace has lost its label", async () => {
    await write(stacked, "later");
    const { output } = await stacked.pulumiUp();
    expect(output).toContain("would refuse to create this pod again: legacy/agent");
    expect(await written(stacked)).toEqual(["before", "later"]);
    expect(await stacked.stackOutput("health")).toMatchObject({ nodes: 4, etcdMembers: 3 });
    const records = "-n kube-system get configmap kubeadm-config kubelet-config -o yaml";
    expect(await stacked.kubectl(records)).toMatch(/hardened-admission\.yaml.*podPidsLimit/s);
  });

  it("starts pods on the worker, in the range that its Node had in the snapshot", async () => {
    await stacked.kubectl(label);
    expect(await podRange()).toBe(formerRange);
    expect(networkOf(await startPod("restored", "w1"))).toBe(networkOf(formerRange));
  });
});
