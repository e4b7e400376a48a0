import { expectPodNetwork } from "../support/cluster/podNetwork";
import { expectClean, podNetworkTraces } from "../support/hosts/leftovers";
import { suite } from "../support/suite/suites";

const pair = suite("pair");
const nodes = ["cp1", "w1"];

const tracesOnNodes = (): Promise<string[]> =>
  Promise.all(nodes.map((node) => podNetworkTraces(pair, node)));

beforeAll(() =>
  pair.ensureAnyCluster(({ config }) => {
    config["kubeadm-ha:network"] = { cni: { plugin: "cilium" } };
  }),
);

// The next scenario with these hosts expects Cilium.
afterAll(() => pair.removeHosts());

it("pulumi destroy leaves nothing of Cilium", async () => {
  const inUse = await tracesOnNodes();
  await pair.pulumiDestroy();
  expect(await tracesOnNodes()).toEqual(["", ""]);
  await expectClean(pair, ["lb", ...nodes]);
  // Positive control: the search finds each kind of thing on a node that is in use.
  for (const trace of [
    "cilium_host@",
    ":CILIUM_INPUT ",
    "/run/cilium/cgroupv2",
    "/sys/fs/bpf/tc/globals/cilium_",
    "/opt/cni/bin/cilium-cni",
    "/etc/sysctl.d/99-zzz-override_cilium.conf",
  ]) {
    expect(inUse).toEqual(nodes.map(() => expect.stringContaining(trace) as string));
  }
});

it("a cluster with flannel then works on the same hosts, without a reboot", async () => {
  pair.writeStackFile();
  await pair.pulumiUp();
  await expectPodNetwork(pair, nodes.length);
  expect(await podNetworkTraces(pair, "w1")).toContain("flannel.1");
});

it("pulumi destroy leaves nothing of flannel", async () => {
  await pair.pulumiDestroy();
  expect(await tracesOnNodes()).toEqual(["", ""]);
  await expectClean(pair, ["lb", ...nodes]);
});
