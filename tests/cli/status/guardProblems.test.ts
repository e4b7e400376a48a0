import { factsIn, type Guard, type TakenOutReason } from "../../../cli/shared/health/facts";
import { ObservedCluster } from "../../support/observedCluster";
import { stackFile } from "../../support/stackFile";

const file = stackFile({ etcd: 3, kind: "nginx" });
let cluster: ObservedCluster;
beforeEach(() => {
  cluster = new ObservedCluster(file);
});

function takeOut(guard: Guard, server: string, reason: TakenOutReason, ...hosts: string[]): void {
  for (const host of hosts) cluster.change(host, { takenOut: [{ guard, server, reason }] });
}

it("blames the route if one host has taken out a member that works", () => {
  takeOut("etcd", "etcd3", "unreachable", "cp2");
  expect(cluster.problems()).toEqual([
    `ServerTakenOut: the etcd member on etcd3 is taken out by cp2, because it accepts no connection
  fix: check the route and the firewalls between cp2 and etcd3, for the port 2379`,
  ]);
});

it("has one problem for a member that several hosts have taken out, and blames the member's host", () => {
  takeOut("etcd", "etcd3", "unreachable", "cp1", "cp3");
  takeOut("etcd", "etcd3", "silent", "cp2");
  expect(cluster.problems()).toEqual([
    `ServerTakenOut: the etcd member on etcd3 is taken out by cp1, cp3, because it accepts no connection, and by cp2, because it does not answer in time
  fix: check the address, the routes and the firewall of etcd3, for the port 2379`,
  ]);
});

it("advises the repair of an API server that is frozen", () => {
  cluster.slow("cp2", "apiServerReady");
  takeOut("api", "cp2", "silent", "lb1");
  expect(cluster.problems()[0]).toBe(
    `ServerTakenOut: the API server on cp2 is taken out by lb1, because it does not answer in time
  fix: run \`kubeadm-ha repair cp2\``,
  );
});

it("gives the reason of an API server that has taken itself out, and not that of nginx", () => {
  takeOut("api", "cp2", "unreachable", "lb1");
  takeOut("etcd", "cp2", "no-etcd", "cp2");
  expect(cluster.problems()).toEqual([
    `ServerTakenOut: the API server on cp2 is taken out by cp2, because it reaches no healthy etcd member
  fix: check the routes and firewalls from cp2 to the etcd members, for the port 2379`,
  ]);
});

it("adds the fact to the problem of a server that is down", () => {
  cluster.changeEtcd("etcd3", { role: "leaderless" }).change("cp3", { apiServerReady: false });
  takeOut("etcd", "etcd3", "unhealthy", "cp1", "cp2");
  takeOut("api", "cp3", "unreachable", "lb1");
  expect(cluster.problems()).toEqual([
    "ApiServerDown: the API server on cp3 is not ready; it is taken out by lb1, because it accepts no connection",
    "EtcdMemberDown: the etcd member on etcd3 does not reach the other members; it is taken out by cp1, cp2, because it has no leader; if one more etcd member fails, all writes stop",
  ]);
});

it("adds no problem for a host that does not answer", () => {
  cluster.silence("etcd3");
  takeOut("etcd", "etcd3", "unreachable", "cp1");
  expect(cluster.status().problems).toMatchObject([{ name: "HostUnreachable" }]);
});

it("sees no fault in a server that is held, is in maintenance, or has left the stack", () => {
  const controlPlanes = file.controlPlanes.map((host) => ({
    ...host,
    maintenance: host.name === "cp3",
  }));
  cluster = new ObservedCluster({ ...file, controlPlanes });
  takeOut("etcd", "etcd3", "held", "cp1");
  takeOut("etcd", "etcd9", "unreachable", "cp2");
  takeOut("api", "cp3", "unreachable", "lb1");
  expect(cluster.problems()).toEqual([]);
});

it("advises the repair of a host whose guard does not run", () => {
  expect(cluster.change("lb1", { stoppedGuards: ["api"] }).problems()).toEqual([
    `GuardDown: lb1: the guard of the API servers does not run, so one that hangs would still get requests
  fix: run \`kubeadm-ha repair lb1\``,
  ]);
});

it("knows the guard of the nodes", () => {
  expect(cluster.change("lb1", factsIn('{"stoppedGuards":["nodes"]}')).problems()).toEqual([
    expect.stringMatching(
      /^GuardDown: lb1: the guard of the nodes does not run, so .*\n.*repair lb1/,
    ),
  ]);
});

it("leaves out what it does not understand in a host's answer", () => {
  const known = { guard: "etcd", server: "etcd1", reason: "silent" };
  const takenOut = [known, { ...known, reason: "tired" }, { ...known, guard: "dns" }, null];
  expect(factsIn(JSON.stringify({ takenOut, stoppedGuards: "etcd" }))).toEqual({
    takenOut: [known],
    stoppedGuards: [],
  });
});
