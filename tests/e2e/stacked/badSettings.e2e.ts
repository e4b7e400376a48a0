import { expectPodOn, expectTakenBack, traces } from "../support/faults/badSettings";
import { kubernetes, type Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";

const pair = suite("pair");

const containerd =
  (settings: object): Edit =>
  ({ config }) => {
    Object.assign((config["kubeadm-ha:containerd"] as { settings: object }).settings, settings);
  };

beforeAll(() => pair.ensureCluster());

// Taking the static policy back would drain every node again.
afterAll(() => pair.removeHosts());

it("a kube-proxy that crashes stops the run at the first node, which works again", () => {
  const crashing = kubernetes({
    kubeProxy: { featureGates: { NoSuchFeature: true } },
    // The preview would refuse the setting.
    allowUnknownKeys: ["kubernetes.kubeProxy.featureGates.NoSuchFeature"],
  });
  return expectTakenBack(
    pair,
    crashing,
    /kube-proxy does not work with the new settings: .*NoSuchFeature/,
  );
});

it("the static policy of the CPU manager reaches all nodes, with settings of containerd and kube-proxy", async () => {
  const kubelet = { cpuManagerPolicy: "static", reservedSystemCPUs: "0" };
  pair.writeStackFile((stack) => {
    kubernetes({ kubelet, kubeProxy: { iptables: { minSyncPeriod: "2s" } } })(stack);
    containerd({ stream_idle_timeout: "3h" })(stack);
  });
  await pair.pulumiUp();
  for (const node of ["cp1", "w1"]) {
    const checkpoint = await pair.outputOf(node, "cat /var/lib/kubelet/cpu_manager_state");
    expect(JSON.parse(checkpoint)).toMatchObject({ policyName: "static" });
    expect(await traces(pair, node)).toContain('stream_idle_timeout = "3h"');
  }
  expect(await pair.kubectl("get nodes")).not.toContain("SchedulingDisabled");
  await expectPodOn(pair, "w1");
});
