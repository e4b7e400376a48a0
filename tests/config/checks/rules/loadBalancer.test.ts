import type { SpecInput } from "../../../../config/schema/spec";
import { hosts, stackFile } from "../../../support/stackFile";
import { problemsOf } from "../../problemLines";

type LoadBalancer = Extract<SpecInput["loadBalancer"], { kind: "haproxy" }>;

const problemsWith = (more: Partial<SpecInput>): string[] => problemsOf(stackFile({}, more));
const haproxy = (more: Partial<LoadBalancer>): Partial<SpecInput> => ({
  loadBalancer: { kind: "haproxy", hosts: hosts("lb", 1, 10), ...more },
});

describe("the endpoint", () => {
  it("is required with several load balancers", () => {
    expect(problemsOf(stackFile({ balancers: 2 }, { endpoint: undefined }))).toEqual([
      "endpoint: is missing; with several load balancers set loadBalancer.virtualIp, or set this to a DNS name for all of them",
    ]);
  });

  it("is not another host", () => {
    const problem = "the endpoint must point to the load balancer";
    expect(problemsWith({ endpoint: "192.168.1.21" })).toEqual([
      `endpoint: 192.168.1.21 is the address of the host cp1; ${problem}`,
    ]);
    expect(problemsWith({ endpoint: "w2" })).toEqual([
      `endpoint: w2 is the name of the host w2; ${problem}`,
    ]);
  });
});

describe("the endpoint of an existing load balancer", () => {
  const existing = (endpoint: string): Partial<SpecInput> => ({
    loadBalancer: { kind: "existing", endpoint },
  });

  it("is set in loadBalancer only", () => {
    expect(problemsWith(existing("api.example.com"))).toEqual([]);
    expect(problemsWith({ ...existing("api.example.com"), endpoint: "api.example.com" })).toEqual([
      "endpoint: cannot be used with an existing load balancer; remove it and use loadBalancer.endpoint",
    ]);
  });

  it("is not another host", () => {
    expect(problemsWith(existing("192.168.1.21"))).toEqual([
      "loadBalancer.endpoint: 192.168.1.21 is the address of the host cp1; the endpoint must point to the load balancer",
    ]);
  });
});

describe("the virtual IP", () => {
  it.each([1, 2])("can be a free address with %d load balancers", (count) => {
    const virtualIp = "192.168.1.9";
    expect(problemsWith(haproxy({ hosts: hosts("lb", count, 10), virtualIp }))).toEqual([]);
  });

  it("is not a host's address", () => {
    expect(problemsWith(haproxy({ hosts: hosts("lb", 2, 10), virtualIp: "192.168.1.12" }))).toEqual(
      [
        "loadBalancer.virtualIp: 192.168.1.12 is already the address of loadBalancer.hosts[1]; choose a free address",
      ],
    );
  });

  it("is not in a subnet of the cluster", () => {
    expect(problemsWith(haproxy({ virtualIp: "10.244.0.9" }))).toEqual([
      "loadBalancer.virtualIp: 10.244.0.9 is in network.podSubnet 10.244.0.0/16; choose another subnet or address",
    ]);
  });
});

describe("the hosts", () => {
  it("are required, or the load balancer runs on the control planes", () => {
    expect(problemsWith(haproxy({ hosts: [] }))).toEqual([
      "loadBalancer.hosts: is missing; add a host, or set loadBalancer.onControlPlanes: true",
    ]);
    const virtualIp = "192.168.1.9";
    const onControlPlanes = { onControlPlanes: true, port: 8443, virtualIp };
    expect(problemsWith(haproxy({ ...onControlPlanes, hosts: [] }))).toEqual([]);
    expect(problemsWith(haproxy(onControlPlanes))).toEqual([
      "loadBalancer.hosts: cannot be used with loadBalancer.onControlPlanes: true; remove one of them",
    ]);
  });
});

describe("the port", () => {
  it("differs from the API servers' port on control planes", () => {
    const onControlPlanes = { hosts: [], onControlPlanes: true, virtualIp: "192.168.1.9" };
    expect(problemsWith(haproxy({ ...onControlPlanes, port: 10250 }))).toEqual([
      "loadBalancer.port: other programs on these hosts use port 10250; choose another one",
    ]);
    expect(problemsWith(haproxy({ port: 10250 }))).toEqual([]);
    expect(problemsWith(haproxy(onControlPlanes))).toEqual([
      "loadBalancer.port: the API servers already use port 6443 on the control planes; choose another one",
    ]);
  });

  it("differs from the port of HAProxy's metrics", () => {
    expect(problemsWith(haproxy({ metrics: { port: 6443 } }))).toEqual([
      "loadBalancer.metrics.port: 6443 is already loadBalancer.port; choose another one",
    ]);
    const virtualIp = "192.168.1.9";
    const shared = { hosts: [], onControlPlanes: true, port: 8443, virtualIp };
    expect(problemsWith(haproxy({ ...shared, metrics: { port: 6443 } }))).toEqual([
      "loadBalancer.metrics.port: the API servers already use port 6443 on the control planes; choose another one",
    ]);
  });

  it("differs from the port of nginx's health check", () => {
    const nginx = (port: number): Partial<SpecInput> => ({
      loadBalancer: { kind: "nginx", hosts: hosts("lb", 1, 10), port },
    });
    expect(problemsWith(nginx(8405))).toEqual([
      "loadBalancer.port: nginx already uses port 8405 for its own health check; choose another one",
    ]);
    expect(problemsWith(nginx(8406))).toEqual([]);
  });
});

it("HAProxy's metrics have an address that every load balancer can listen at", () => {
  const metrics = (address: string, count: number): string[] =>
    problemsWith(
      haproxy({ hosts: hosts("lb", count, 10), virtualIp: "192.168.1.9", metrics: { address } }),
    );
  expect(metrics("192.168.1.11", 1)).toEqual([]);
  expect(metrics("0.0.0.0", 2)).toEqual([]);
  expect(metrics("192.168.1.11", 2)).toEqual([
    "loadBalancer.metrics.address: 192.168.1.11 is not an address of every load balancer; use 0.0.0.0, or monitoring.scrapers",
  ]);
});
