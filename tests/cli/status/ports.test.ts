import { ObservedCluster } from "../../support/observedCluster";
import { stackFile } from "../../support/stackFile";

let cluster: ObservedCluster;
beforeEach(() => {
  cluster = new ObservedCluster(stackFile({ balancers: 2, virtualIp: true }, { ingress: {} }));
});

function reaches(balancer: string, ...nodes: string[]): void {
  const forwardedPorts = ["cp1", "cp2"].map((node) => ({
    name: "https",
    node,
    up: nodes.includes(node),
  }));
  cluster.change(balancer, { forwardedPorts });
}

it("shows a node that does not answer, which is no problem", () => {
  reaches("lb1", "cp1", "cp2");
  reaches("lb2", "cp1");
  expect(cluster.picture()).toContain("443 (https): 1 of 2 nodes answer; not cp2");
  expect(cluster.status().ports).toContainEqual({
    name: "https",
    port: 443,
    up: ["cp1"],
    down: ["cp2"],
  });
  expect(cluster.problems()).toEqual([]);
});

it("names the load balancer that reaches no node", () => {
  reaches("lb1", "cp1");
  reaches("lb2");
  expect(cluster.problems()).toEqual([
    "ForwardedPortDown: no node answers behind port 443 (https) of lb2",
  ]);
});

it("a port that no run has applied yet is no problem", () => {
  expect(cluster.picture()).toContain("443 (https): no load balancer reports a node");
  expect(cluster.problems()).toEqual([]);
});
