import { loadAll } from "js-yaml";

import { podNetworkOf } from "../../components/network/podNetwork";
import { beginRun, edited, stateAfter, type State } from "../support/plans";
import { specOf } from "../support/spec";
import { agent, dualStack, stackFile } from "../support/stackFile";

const plain = stackFile({ controlPlanes: 1, workers: 1 }, agent);
const dual = dualStack(plain);

let ofPlain: State;
let ofDual: State;
beforeAll(async () => {
  ofPlain = await stateAfter(plain);
  ofDual = await stateAfter(dual);
});

it("kubeadm gets both families with IPv4 first, and the API keeps its IPv4 address", () => {
  for (const text of [
    "podSubnet: 10.244.0.0/16,fd00:244::/56",
    "serviceSubnet: 10.96.0.0/12,fd00:96::/112",
    "192.168.1.21,2001:db8::21",
    "advertiseAddress: 192.168.1.21\n",
  ]) {
    expect(ofDual["init"].stdin.replaceAll('"', "")).toContain(text);
  }
  expect(ofDual["w1-join"].stdin).toContain("192.168.1.101,2001:db8::101");
  expect(ofDual["check-members"].stdin).toMatch(/^w1 192.168.1.101 \S+ worker 2001:db8::101$/m);
});

it("the nodes are checked, prepared and verified for IPv6, and the load balancer stays as it is", () => {
  for (const step of ["w1-preflight", "w1-prepare"]) {
    expect(ofDual[step].stdin).toContain("IPV6_ADDRESS='2001:db8::101'");
  }
  expect(ofDual["verify"].stdin).toContain("DUAL_STACK='yes'");
  for (const step of ["lb1-preflight", "lb1-configure"]) {
    expect(ofDual[step].stdin).toBe(ofPlain[step].stdin);
  }
});

it.each<[string, () => State, object]>([
  ["a running cluster cannot get dual stack", () => ofPlain, dual],
  ["a running cluster cannot lose IPv6", () => ofDual, plain],
  [
    "network.ipv6.podSubnet is fd00:244::/56 in the cluster",
    () => ofDual,
    edited(dual, (file) => (file.network.ipv6.podSubnet = "fd00:245::/56")),
  ],
])("the plan refuses: %s", async (text, state, file) => {
  const { plan } = await beginRun(state(), file);
  expect(plan.refusals.map(({ problem }) => problem)).toEqual([expect.stringContaining(text)]);
});

it("flannel gets the IPv6 network, and room for the header of IPv6", () => {
  const file = edited(dual, (one) => (one.network.cni = { plugin: "flannel", mtu: 1400 }));
  const objects: any[] = loadAll(podNetworkOf(specOf(file)).manifest(undefined) ?? "");
  const { data } = objects.find(({ kind }) => kind === "ConfigMap");
  expect(JSON.parse(data["net-conf.json"])).toMatchObject({
    EnableIPv6: true,
    IPv6Network: "fd00:244::/56",
    Backend: { MTU: 1380 },
  });
});
