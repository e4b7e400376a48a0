import { eventually } from "../support/eventually";
import { small, smallNodes, smallWith } from "../support/suite/smallCluster";
import { kubernetes, type Edit } from "../support/suite/stackFile";

const containerd =
  (settings: object, allowUnknownKeys: readonly string[] = []): Edit =>
  ({ config }) => {
    Object.assign((config["kubeadm-ha:containerd"] as { settings: object }).settings, settings);
    Object.assign(config["kubeadm-ha:containerd"] as object, { allowUnknownKeys });
  };

/** What a change would leave its mark on: the services' lives, their settings, and the pods of kube-proxy and flannel. */
async function traces(node: string): Promise<string> {
  const host = await small.outputOf(
    node,
    "systemctl show -p InvocationID kubelet containerd; cat /var/lib/kubelet/config.yaml /etc/containerd/config.toml",
  );
  const pods = await small.kubectl(`get pods -A --field-selector spec.nodeName=${node} -o name`);
  return `${host}\n${(pods.match(/^pod\/kube-(proxy|flannel).*/gm) ?? []).join("\n")}`;
}
const ofWorkers = (): Promise<string[]> => Promise.all(["w1", "w2"].map(traces));

/** A new pod runs on the node, and the API server gets its logs from the kubelet. */
async function expectPodOn(node: string): Promise<void> {
  const overrides = JSON.stringify({ spec: { nodeName: node } });
  await small.kubectl(`run web --image=registry.lab/lab/web:1 --overrides='${overrides}' -- serve`);
  await eventually(60, () => small.kubectl("wait --for=condition=Ready pod/web --timeout=10s"));
  await small.kubectl("logs web");
  await small.kubectl("delete pod web --now");
}

beforeAll(async () => {
  small.writeStackFile(smallWith(() => undefined));
  await small.freshHosts();
  await small.pulumiUp();
});

it.each<[string, Edit, RegExp]>([
  [
    "a kubelet that exits at once",
    kubernetes({ kubelet: { systemReserved: { memory: "1000Gi" } } }),
    /kubelet does not stay up: .*[Aa]llocatable/,
  ],
  [
    "a kubelet that refuses pods after its first seconds",
    kubernetes({ kubelet: { evictionHard: { "nodefs.available": "99.9%" } } }),
    /takes no new pods: DiskPressure=True/,
  ],
  [
    "a kubelet that runs, and that no API server reaches",
    kubernetes({ kubelet: { serverTLSBootstrap: true } }),
    /does not reach the kubelet: .*tls/,
  ],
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
])("%s stops the run at the first node, which works again", async (_, edit, error) => {
  const before = await ofWorkers();
  small.writeStackFile(smallWith(edit));
  const output = await small.failingUp();
  console.log(/cp1: .*\n.*/.exec(output)?.[0]);
  expect(output).toMatch(new RegExp(`cp1: .*${error.source}`));
  expect(output).toContain("this node has its former settings back");
  expect(await ofWorkers()).toEqual(before);
  await expectPodOn("cp1");
});

it("the static policy of the CPU manager reaches all nodes, with settings of containerd and kube-proxy", async () => {
  const kubelet = { cpuManagerPolicy: "static", reservedSystemCPUs: "0" };
  small.writeStackFile(
    smallWith((stack) => {
      kubernetes({ kubelet, kubeProxy: { iptables: { minSyncPeriod: "2s" } } })(stack);
      containerd({ stream_idle_timeout: "3h" })(stack);
    }),
  );
  await small.pulumiUp();
  for (const node of smallNodes) {
    const checkpoint = await small.outputOf(node, "cat /var/lib/kubelet/cpu_manager_state");
    expect(JSON.parse(checkpoint)).toMatchObject({ policyName: "static" });
    expect(await traces(node)).toContain('stream_idle_timeout = "3h"');
  }
  expect(await small.kubectl("get nodes")).not.toContain("SchedulingDisabled");
  await expectPodOn("w2");
});
