import { ObservedCluster } from "../../support/observedCluster";
import { stackFile } from "../../support/stackFile";

const planes = ["cp1", "cp2", "cp3"];
const closedBy = "taint node-role.kubernetes.io/control-plane";
const dedicated = (more = {}): ObservedCluster =>
  planes.reduce(
    (cluster, name) => cluster.changeNode(name, { closedBy }),
    new ObservedCluster(stackFile({}, more)),
  );
const waiting = () => ({ unplacedPods: ["shop/web"] });

it("nodes under pressure are named, with the pods that then find no node", () => {
  const full = { pressure: ["DiskPressure"], closedBy: "taint node.kubernetes.io/disk-pressure" };
  const cluster = dedicated().read(waiting).changeNode("w1", full);
  expect(cluster.problems()).toEqual(["NodeUnderPressure: DiskPressure on w1"]);
  expect(cluster.changeNode("w2", full).problems()).toEqual([
    "NodeUnderPressure: DiskPressure on w1, w2",
    `NoNodeForPods: no node accepts ordinary pods (cp1, cp2, cp3: ${closedBy}; w1, w2: ${full.closedBy}), and these wait: shop/web`,
  ]);
});

it("a cluster without workers is healthy until an ordinary pod waits", () => {
  const cluster = dedicated({ workers: [] });
  expect(cluster.status().state).toBe("healthy");
  expect(cluster.read(waiting).problems()).toEqual([
    expect.stringMatching(/^NoNodeForPods: .*\(there is no worker; /),
  ]);
});

describe("pods that cannot be reached", () => {
  const cut = (isBroken: (from: string, to: string) => boolean): ObservedCluster =>
    planes.reduce((cluster, from) => {
      const others = [...planes, "w1", "w2"].filter((to) => to !== from);
      const podsReached = Object.fromEntries(others.map((to) => [to, !isBroken(from, to)]));
      return cluster.change(from, { podsReached });
    }, dedicated());

  it("are named with the command that restores the routes", () => {
    expect(cut((_, to) => to === "w1").problems()).toEqual([
      "PodsUnreachable: the pods on w1 cannot be reached from cp1, cp2, cp3\n" +
        "  fix: restart the pod network on w1, which restores its routes: `kubectl -n kube-system delete pod kube-flannel-ds-w1`; " +
        "if that does not help, check the firewalls between the nodes",
    ]);
  });

  it.each<[string, (from: string, to: string) => boolean, RegExp]>([
    [
      "a control plane that is cut off is blamed alone",
      (...ends) => ends.includes("cp2"),
      /on cp2 cannot be reached from cp1, cp3\n.* network on cp2, which/,
    ],
    [
      "either end of a single path may be at fault",
      (from, to) => from === "cp1" && to === "w2",
      /on w2 cannot be reached from cp1\n.* network on w2, cp1, which/,
    ],
  ])("%s", (_, isBroken, text) => {
    expect(cut(isBroken).problems()).toEqual([expect.stringMatching(text)]);
  });

  it("are said to lack only IPv6 if IPv4 reaches them", () => {
    const cluster = cut((from, to) => from === "cp1" && to === "w1");
    expect(cluster.change("cp1", { reachedOnlyByIpv4: ["w1"] }).problems()).toEqual([
      expect.stringContaining("the pods on w1 cannot be reached from cp1 by IPv6\n"),
    ]);
  });

  it("are left out on a node that has another problem", () => {
    const names = (cluster: ObservedCluster) => cluster.status().problems.map(({ name }) => name);
    const broken = () => cut((_, to) => to === "w1");
    expect(names(broken().notReady("w1"))).toEqual(["NodeNotReady"]);
    expect(names(broken().changePods("kube-flannel-ds", undefined, "w1"))).toEqual([
      "NodeNetworkDown",
    ]);
  });
});
