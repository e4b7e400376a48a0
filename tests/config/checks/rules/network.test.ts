import type { SpecInput } from "../../../../config/schema/spec";
import { hosts, stackFile, type Shape } from "../../../support/stackFile";
import { problemsOf, withWorker } from "../../problemLines";

const withNetwork = (network: SpecInput["network"], shape: Partial<Shape> = {}): string[] =>
  problemsOf(stackFile(shape, { network }));

describe("the Service subnet", () => {
  it.each([
    ["10.0.0.0/11", "large"],
    ["10.0.0.0/8", "large"],
    ["10.96.0.0/29", "small"],
    ["10.96.0.1/32", "small"],
  ])("cannot be %s, as with kubeadm", (serviceSubnet, size) => {
    expect(withNetwork({ serviceSubnet, podSubnet: "172.16.0.0/16" })).toEqual([
      `network.serviceSubnet: ${serviceSubnet} is too ${size}; kubeadm accepts /12 to /28`,
    ]);
  });

  it.each(["10.96.0.0/12", "10.96.0.0/28"])("can be %s", (serviceSubnet) => {
    expect(withNetwork({ serviceSubnet })).toEqual([]);
  });

  it("does not overlap with the pod subnet", () => {
    const serviceSubnet = "10.96.0.0/12";
    for (const podSubnet of ["10.96.0.0/16", "10.0.0.0/8", "10.96.0.0/12"]) {
      expect(withNetwork({ podSubnet, serviceSubnet })).toEqual([
        `network.serviceSubnet: ${serviceSubnet} overlaps with network.podSubnet ${podSubnet}; choose another network`,
      ]);
    }
  });

  it("can be next to the pod subnet", () => {
    const network = { podSubnet: "10.0.4.0/22", serviceSubnet: "10.0.8.0/24" };
    expect(withNetwork(network, { controlPlanes: 3, workers: 1 })).toEqual([]);
  });
});

describe("the pod subnet", () => {
  it("cannot be larger than /8, as with kubeadm", () => {
    expect(withNetwork({ podSubnet: "10.0.0.0/7", serviceSubnet: "172.16.0.0/16" })).toEqual([
      "network.podSubnet: 10.0.0.0/7 is too large; kubeadm accepts at most a /8",
    ]);
    expect(withNetwork({ podSubnet: "10.0.0.0/8", serviceSubnet: "172.16.0.0/16" })).toEqual([]);
  });

  it("has room for all nodes", () => {
    expect(withNetwork({ podSubnet: "10.244.0.0/22" }, { controlPlanes: 3, workers: 2 })).toEqual([
      "network.podSubnet: 10.244.0.0/22 is too small: it has room for 4 nodes (a /24 each), but the stack file has 5",
    ]);
    expect(withNetwork({ podSubnet: "10.244.0.0/25" })).toEqual([
      expect.stringContaining("it has room for 0 nodes"),
    ]);
    const extraArgs = [{ name: "node-cidr-mask-size", value: "26" }];
    const kubernetes = { version: "1.37.2", cluster: { controllerManager: { extraArgs } } };
    const small = { network: { podSubnet: "10.244.0.0/22" }, kubernetes };
    expect(problemsOf(stackFile({ controlPlanes: 3, workers: 13 }, small))).toEqual([]);
    expect(problemsOf(stackFile({ controlPlanes: 3, workers: 14 }, small))).toHaveLength(1);
  });
});

describe("a host's address", () => {
  it("is not in a subnet of the cluster", () => {
    const fix = "choose another subnet or address";
    const shape = { controlPlanes: 1, workers: 0 };
    expect(withNetwork({ podSubnet: "192.168.1.16/28" }, shape)).toEqual([
      `controlPlanes[0].address: 192.168.1.21 is in network.podSubnet 192.168.1.16/28; ${fix}`,
      expect.stringMatching(/^network.podSubnet: 192.168.1.16\/28 is too small/),
    ]);
    expect(withNetwork({ serviceSubnet: "192.168.1.0/28" }, shape)).toEqual([
      `loadBalancer.hosts[0].address: 192.168.1.11 is in network.serviceSubnet 192.168.1.0/28; ${fix}`,
    ]);
  });

  it.each([
    ["0.0.0.0", "an unspecified address"],
    ["127.0.1.1", "a loopback address"],
    ["169.254.7.8", "a link-local address"],
    ["224.0.0.18", "a multicast address"],
    ["240.0.0.1", "a reserved or broadcast address"],
    ["255.255.255.255", "a reserved or broadcast address"],
  ])("cannot be %s, %s", (address, kind) => {
    const message = `${address} is ${kind}; other hosts cannot reach a machine there`;
    expect(problemsOf(withWorker({ address }))).toEqual([`workers[0].address: ${message}`]);
    const loadBalancer = { kind: "nginx", hosts: hosts("lb", 1, 10), virtualIp: address } as const;
    expect(problemsOf(stackFile({}, { loadBalancer }))).toEqual([
      `loadBalancer.virtualIp: ${message}`,
    ]);
  });

  it.each(["1.0.0.1", "126.255.255.255", "128.0.0.1", "169.253.0.1", "169.255.0.1", "223.1.2.3"])(
    "can be %s",
    (address) => {
      expect(problemsOf(withWorker({ address }))).toEqual([]);
    },
  );

  it("is reported once if it is not an IPv4 address", () => {
    expect(problemsOf(withWorker({ address: "300.0.0.1" }))).toEqual([
      "workers[0].address: must be an IPv4 address such as 192.168.1.11",
    ]);
  });

  it("can be reached by SSH through a loopback address", () => {
    expect(problemsOf(withWorker({ ssh: { host: "127.0.0.1", port: 2211 } }))).toEqual([]);
  });
});

describe("the endpoint", () => {
  it.each([
    ["10.244.3.4", "network.podSubnet 10.244.0.0/16"],
    ["10.96.0.1", "network.serviceSubnet 10.96.0.0/12"],
  ])("cannot be %s, which is in %s", (endpoint, network) => {
    const message = `${endpoint} is in ${network}; choose another subnet or address`;
    expect(problemsOf(stackFile({}, { endpoint }))).toEqual([`endpoint: ${message}`]);
    expect(problemsOf(stackFile({}, { loadBalancer: { kind: "existing", endpoint } }))).toEqual([
      `loadBalancer.endpoint: ${message}`,
    ]);
  });

  it.each(["api.example.com", "10.245.0.1", "192.168.1.9"])("can be %s", (endpoint) => {
    expect(problemsOf(stackFile({}, { endpoint }))).toEqual([]);
  });
});

it("flannel's MTU is refused with the backend that would ignore it", () => {
  expect(withNetwork({ cni: { plugin: "flannel", mtu: 1400 } })).toEqual([]);
  expect(withNetwork({ cni: { plugin: "flannel", backend: "host-gw", mtu: 1400 } })).toEqual([
    expect.stringMatching(/^network\.cni\.mtu: has no effect with the backend host-gw; /),
  ]);
});
