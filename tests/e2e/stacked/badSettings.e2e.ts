import { expectPodOn, expectTakenBack, traces } from "../support/faults/badSettings";
import { kubernetes, type Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";

const pair = suite("pair");

const containerd =
  (settings: object, allowUnknownKeys: readonly string[] = []): Edit =>
  ({ config }) => {
    Object.assign((config["kubeadm-ha:containerd"] as { settings: object }).settings, settings);
    Object.assign(config["kubeadm-ha:containerd"] as object, { allowUnknownKeys });
  };

beforeAll(() => pair.ensureCluster());

// Taking the static policy back would drain every node again.
afterAll(() => pair.removeHosts());

it.each<[string, Edit, RegExp]>([
  [
    "a containerd without its CRI",
    // The preview would refuse this setting and the next one.
    containerd({ stream_idle_timeout: "-" }, ["containerd.settings.stream_idle_timeout"]),
    /containerd does not serve the kubelet: .*duration/,
  ],
  [
    "a kube-proxy that crashes",
    kubernetes({
      kubeProxy: { featureGates: { NoSuchFeature: true } },
      allowUnknownKeys: ["kubernetes.kubeProxy.featureGates.NoSuchFeature"],
    }),
    /kube-proxy does not work with the new settings: .*NoSuchFeature/,
  ],
])("%s stops the run at the first node, which works again", (_, edit, error) =>
  expectTakenBack(pair, edit, error),
);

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
