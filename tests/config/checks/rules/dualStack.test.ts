import { edited } from "../../../support/plans";
import { specOf } from "../../../support/spec";
import { dualStack, stackFile } from "../../../support/stackFile";
import { problemsOf } from "../../problemLines";

const dual = dualStack(stackFile({ controlPlanes: 1, workers: 2 }));
const address = (text: string) => (file: any) => (file.workers[0].ipv6Address = text);
const ipv6 = (subnets: object) => (file: any) => Object.assign(file.network.ipv6, subnets);
const manager = (name: string, value: string) => (file: any) =>
  (file.kubernetes.cluster = { controllerManager: { extraArgs: [{ name, value }] } });

it("addresses and networks get their canonical spelling", () => {
  const file = edited(dual, (one) => {
    address("2001:0DB8:0:0:0:0:0:0101")(one);
    ipv6({ podSubnet: "FD00:0244:0::/56" })(one);
  });
  expect(specOf(file)).toEqual(specOf(dual));
});

it("a lost node needs no IPv6 address, and a smaller range for each node fits more nodes", () => {
  const file = edited(dual, (one) => {
    Object.assign(one.workers[0], { gone: true, ipv6Address: undefined });
    ipv6({ podSubnet: "fd00:244::/64" })(one);
    manager("node-cidr-mask-size-ipv6", "80")(one);
  });
  expect(problemsOf(file)).toEqual([]);
});

it.each<[string, (file: any) => unknown]>([
  ["workers[0].ipv6Address: is missing", (file) => delete file.workers[0].ipv6Address],
  ["2001:db8::21 is already used by controlPlanes[0]", address("2001:DB8:0::0021")],
  ["must be an IPv6 address", address("192.168.1.5")],
  ["must be an IPv6 address", address("2001:db8::5/64")],
  ["must be an IPv6 address", address("1:2:3")],
  ["fe80::1 is a link-local address", address("fe80::1")],
  ["fd00:244::5 is in network.ipv6.podSubnet", address("fd00:244::5")],
  ["must be an IPv6 network", ipv6({ podSubnet: "10.8.0.0/16" })],
  ["must be an IPv6 network", ipv6({ podSubnet: "1:2:3/56" })],
  ["must be written with its network address, fd00:244::", ipv6({ podSubnet: "fd00:244::1/56" })],
  ["kubeadm accepts at most a /48", ipv6({ podSubnet: "fd00:244::/47" })],
  ["it has room for 2 nodes (a /64 each)", ipv6({ podSubnet: "fd00:244::/63" })],
  ["fd00:96::/64 is too large", ipv6({ serviceSubnet: "fd00:96::/64" })],
  ["overlaps with network.ipv6.podSubnet", ipv6({ serviceSubnet: "fd00:244:0:1::/112" })],
  ["use node-cidr-mask-size-ipv4", manager("node-cidr-mask-size", "24")],
  ["mtu: must be at least 1350", (file) => (file.network.cni = { plugin: "flannel", mtu: 1340 })],
  [
    "workers[0].ipv6Address: 2001:db8::101 also names the Kubernetes API",
    (file) =>
      Object.assign(file.kubernetes, {
        kubeletServingCertificates: true,
        cluster: { apiServer: { certSANs: ["2001:DB8:0::101"] } },
      }),
  ],
  [
    "kubernetes.cluster.networking.podSubnet",
    (file) => (file.kubernetes.cluster = { networking: { podSubnet: "10.244.0.0/16" } }),
  ],
])("refuses: %s", (text, edit) => {
  expect(problemsOf(edited(dual, edit))).toEqual([expect.stringContaining(text)]);
});

it("refuses each node's IPv6 address without the networks", () => {
  expect(problemsOf(edited(dual, (file) => delete file.network))).toEqual(
    Array(3).fill(expect.stringContaining("ipv6Address: has no effect without network.ipv6")),
  );
});
