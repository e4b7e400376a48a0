import {
  machineIdIn,
  suspectedConflicts,
  type CheckedHost,
} from "../../../components/resources/hosts/conflicts";
import type { Role } from "../../../config/facts/topology";

const host = (
  name: string,
  role: Role,
  address: string,
  ...printed: readonly string[]
): CheckedHost => ({ name, role, address, printed: printed.join("\n") });

describe("hosts with the same identity", () => {
  const machine = (name: string, id: string, hostname = name): CheckedHost =>
    host(
      name,
      "worker",
      "10.0.0.1",
      `machine-id ${id}`,
      `product_uuid ${id}0`,
      `hostname ${hostname}`,
    );

  it("are not suspected where all differ", () => {
    expect(suspectedConflicts([machine("cp1", "a"), machine("cp2", "b")]).size).toBe(0);
  });

  it("are suspected to be clones of the first one", () => {
    const hosts = [machine("cp1", "a"), machine("w1", "a"), machine("w2", "b"), machine("w3", "a")];
    expect([...suspectedConflicts(hosts)]).toEqual([
      ["w1", "machine-id a cp1\nproduct_uuid a0 cp1\n"],
      ["w3", "machine-id a cp1\nproduct_uuid a0 cp1\n"],
    ]);
  });

  it("are not suspected because of equal values of different kinds, or of lines that no preflight prints", () => {
    const odd = (name: string): CheckedHost =>
      host(name, "worker", "10.0.0.1", "hostname $(id)", "something else", "", "hostname");
    const hosts = [odd("cp1"), odd("cp2"), machine("w1", "w2"), machine("w2", "x")];
    expect(suspectedConflicts(hosts).size).toBe(0);
  });
});

describe("hosts without a route to another one", () => {
  const cp1 = host("cp1", "control-plane", "10.0.0.11");
  const w1 = host("w1", "worker", "10.0.1.21");

  it("are not suspected where they have a default route, for which a preflight prints nothing", () => {
    expect(suspectedConflicts([cp1, w1]).size).toBe(0);
  });

  it("are suspected where they have no default route, and no network that contains the other's address", () => {
    const w2 = host("w2", "worker", "10.0.1.22", "route 10.0.1.0/24", "route 10.9.0.1");
    const w3 = host("w3", "worker", "10.9.0.1");
    expect([...suspectedConflicts([cp1, w1, w2, w3])]).toEqual([["w2", "peer 10.0.0.11 cp1\n"]]);
  });

  it("are suspected where a route to the other's network is blocked", () => {
    const w2 = host("w2", "worker", "10.0.1.22", "no-route 10.0.0.0/24", "no-route 10.0.1.21");
    expect([...suspectedConflicts([cp1, w1, w2])]).toEqual([
      ["w2", "peer 10.0.0.11 cp1\npeer 10.0.1.21 w1\n"],
    ]);
    const w3 = host("w3", "worker", "10.0.1.23", "route 10.0.0.0/8", "no-route 10.0.0.0/24");
    expect([...suspectedConflicts([cp1, w1, w3])]).toEqual([["w3", "peer 10.0.0.11 cp1\n"]]);
  });

  it("are not suspected where the two never connect to each other: etcd's hosts, and workers or load balancers", () => {
    const hosts = [
      host("lb1", "load-balancer", "10.0.0.1", "route 10.0.0.0/24"),
      host("etcd1", "etcd", "10.3.0.1", "route 10.3.0.0/24"),
      host("etcd2", "etcd", "10.4.0.1"),
      host("cp1", "control-plane", "10.0.0.11", "route 10.0.0.0/24"),
      host("w1", "worker", "10.0.0.21", "route 10.0.0.0/24"),
    ];
    expect([...suspectedConflicts(hosts)]).toEqual([
      ["etcd1", "peer 10.4.0.1 etcd2\npeer 10.0.0.11 cp1\n"],
      ["cp1", "peer 10.3.0.1 etcd1\npeer 10.4.0.1 etcd2\n"],
    ]);
  });

  it("are not suspected because of lines that no preflight prints", () => {
    const odd = host("w2", "worker", "10.0.1.22", "route $(id)", "route default", "no-route x/1");
    expect(suspectedConflicts([cp1, odd]).size).toBe(0);
  });
});

it("one host can have both conflicts", () => {
  const hosts = [
    host("w1", "worker", "10.0.0.1", "machine-id a"),
    host("w2", "worker", "10.1.0.1", "machine-id a", "route 10.1.0.0/24"),
  ];
  expect([...suspectedConflicts(hosts)]).toEqual([["w2", "peer 10.0.0.1 w1\nmachine-id a w1\n"]]);
});

it("a machine is identified by its machine-id, and by nothing that is not one", () => {
  expect(machineIdIn("hostname w1\nmachine-id 4f\nproduct_uuid 01")).toBe("4f");
  expect(machineIdIn("hostname w1")).toBe("unknown");
  expect(machineIdIn("machine-id $(id)")).toBe("unknown");
});
