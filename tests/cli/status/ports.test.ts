import { ObservedCluster } from "../../support/observedCluster";
import { stackFile } from "../../support/stackFile";

let cluster: ObservedCluster;
beforeEach(() => {
  cluster = new ObservedCluster(stackFile({ balancers: 2, virtualIp: true }, { ingress: {} }));
});

/** Lets a load balancer find that these nodes do not serve port 443. */
function misses(balancer: string, ...nodes: string[]): void {
  const forwardedPorts = cluster.factsOf(balancer).forwardedPorts?.map((check) => ({
    ...check,
    up: !(check.name === "https" && nodes.includes(check.node)),
  }));
  cluster.change(balancer, { forwardedPorts });
}

it("a node whose ingress does not answer makes the cluster degraded", () => {
  misses("lb2", "cp2");
  expect(cluster.picture()).toContain("443 (https): 2 of 3 nodes answer; not cp2");
  const { state, ports, problems } = cluster.status();
  expect(ports).toContainEqual({ name: "https", port: 443, up: ["cp1", "cp3"], down: ["cp2"] });
  expect([state, problems]).toMatchObject([
    "degraded",
    [{ name: "IngressNodeDown", hosts: ["cp2"] }],
  ]);
  expect(problems[0]?.fix).toContain(
    "`kubectl -n kube-system delete pod -l k8s-app=traefik --field-selector spec.nodeName=cp2`",
  );
});

it("the ingress of a node that is not Ready is not named again", () => {
  misses("lb1", "cp2");
  expect(cluster.notReady("cp2").problems()).toEqual(["NodeNotReady: not Ready: cp2"]);
});

it("an application behind another port need not run on all nodes", () => {
  const file = stackFile();
  const ports = [{ name: "mail", port: 25, nodePort: 30025 }];
  cluster = new ObservedCluster({
    ...file,
    loadBalancer: { ...file.loadBalancer, ports },
  } as typeof file);
  cluster.change("lb1", {
    forwardedPorts: ["w1", "w2"].map((node) => ({ name: "mail", node, up: node === "w1" })),
  });
  expect(cluster.picture()).toContain("25 (mail): 1 of 2 nodes answer; not w2");
  expect(cluster.problems()).toEqual([]);
});

it("names the load balancer that reaches no node", () => {
  misses("lb2", "cp1", "cp2", "cp3");
  expect(cluster.problems()).toEqual([
    "ForwardedPortDown: no node answers behind port 443 (https) of lb2",
  ]);
});

it("a port that a load balancer does not report is not known to work", () => {
  cluster.change("lb1", { forwardedPorts: [] });
  expect(cluster.problems()).toEqual(["StatusIncomplete: could not be read: the forwarded ports"]);
});
