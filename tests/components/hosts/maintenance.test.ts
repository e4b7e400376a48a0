import * as pulumi from "@pulumi/pulumi";

import { plan, standardInput, type Plan } from "../../support/product";
import { agent, hosts, stackFile } from "../../support/stackFile";

const all = {
  lb: hosts("lb", 2, 10),
  etcd: hosts("etcd", 3, 30),
  cp: hosts("cp", 3, 20),
  w: hosts("w", 2, 100),
};
const names = Object.values(all).flatMap((entries) => entries.map(({ name }) => name));
const inMaintenance = ["lb1", "etcd1", "cp1", "w1"];

/** Two load balancers, three etcd hosts, three control planes, two workers; optionally the first of each kind is in maintenance. */
function stack(maintenance: boolean, options: Parameters<typeof plan>[1] = {}): Promise<Plan> {
  const first = <T extends object>(entries: readonly T[]): T[] =>
    entries.map((entry, i) => ({ ...entry, maintenance: maintenance && i === 0 }));
  const file = stackFile(
    {},
    {
      ...agent,
      loadBalancer: { kind: "haproxy", virtualIp: "192.168.1.9", hosts: first(all.lb) },
      etcd: {
        topology: "external",
        hosts: first(all.etcd),
        checksumsFile: "tests/support/etcd-SHA256SUMS",
      },
      controlPlanes: first(all.cp),
      workers: first(all.w),
    },
  );
  const preflights = Object.fromEntries(names.map((name) => [name, `machine-id id-of-${name}\n`]));
  return plan(file, { preflights, ...options });
}

const warn = jest.spyOn(pulumi.log, "warn").mockResolvedValue();
let before: Plan;
let after: Plan;
beforeAll(async () => {
  before = await stack(false);
  expect(warn).not.toHaveBeenCalled();
  // The state has the output of their joins.
  const joined = Object.fromEntries(
    inMaintenance.map((name) => [`${name}-join`, `uid-of-${name}`]),
  );
  after = await stack(true, { printed: joined });
});

/** Commands for the whole cluster: they run on another host. */
const clusterSteps = [
  ...["check-members", "addons", "reconcile-members", "verify"],
  ...["etcd-check-members", "etcd-reconcile-members"],
];
const parameter = (plan: Plan, command: string, name: string): string =>
  standardInput(plan.command(command)).parameters[name] ?? "";
const linesOf = (plan: Plan, command: string, name: string, host: string): string[] =>
  parameter(plan, command, name)
    .split("\n")
    .filter((line) => line.startsWith(`${host} `));

describe("a host in maintenance", () => {
  it.each(inMaintenance)(
    "%s keeps all its resources in the state, and nothing runs on it",
    (name) => {
      const own = (plan: Plan): string[] =>
        [...plan.commands.keys()].filter((command) => command.startsWith(`${name}-`)).sort();
      expect(own(after)).toEqual(own(before));
      for (const command of own(after)) {
        const { urn, inputs, options } = after.command(command);
        expect(urn).toBe(before.command(command).urn);
        expect(options).toMatchObject({
          ignoreChanges: ["*"],
          retainOnDelete: false,
          // With `--replace` its claim would end, and the host would be cleaned.
          beforeCreate: ["kubeadm-ha-keep-maintenance-cluster"],
        });
        expect(inputs).not.toHaveProperty("create");
        // The dependencies stay the same, too.
        expect(after.edges(command)).toEqual(
          expect.arrayContaining(
            before.edges(command).filter((edge) => !clusterSteps.includes(edge)),
          ),
        );
      }
    },
  );

  it("does not delay the changes of other hosts", () => {
    const ignoring = [...after.commands.values()].filter(
      ({ options }) => options.ignoreChanges.length > 0,
    );
    const others = ignoring.filter(({ name }) => !inMaintenance.includes(name.split("-")[0] ?? ""));
    expect(others.map(({ name }) => name).sort()).toEqual(["etcd-init", "init"]);
  });

  it("runs no steps for the whole cluster: the first remaining host does", () => {
    for (const step of clusterSteps) {
      const first = step.startsWith("etcd-") ? "etcd2" : "cp2";
      expect([step, parameter(after, step, "HOST_NAME")]).toEqual([step, first]);
    }
  });

  it("stays a member, a backend and an endpoint", () => {
    expect(linesOf(after, "reconcile-members", "NODES", "cp1")).toEqual(["cp1 uid-of-cp1 - -"]);
    expect(parameter(after, "lb2-configure", "BALANCER_CONFIG")).toContain("192.168.1.21:6443");
    expect(after.outputs.etcdEndpoints).toEqual(before.outputs.etcdEndpoints);
  });

  it("is taken for the same machine as before, and is not verified", () => {
    expect(linesOf(before, "check-members", "MEMBERS", "cp1")).toEqual([
      "cp1 192.168.1.21 id-of-cp1/192.168.1.21/1 control-plane",
    ]);
    expect(linesOf(after, "check-members", "MEMBERS", "cp1")).toEqual([
      "cp1 192.168.1.21 - control-plane",
    ]);
    expect(linesOf(after, "etcd-check-members", "MEMBERS", "etcd1")).toEqual([
      "etcd1 192.168.1.31 -",
    ]);
    expect(linesOf(after, "etcd-reconcile-members", "MEMBERS", "etcd1")).toEqual([
      "etcd1 192.168.1.31 uid-of-etcd1 maintenance",
    ]);
    expect(linesOf(after, "verify", "NODES", "w1")).toEqual([
      "w1 192.168.1.101 worker uid-of-w1 maintenance",
    ]);
    expect(parameter(after, "lb2-verify", "SERVERS")).toBe("cp2 192.168.1.22\ncp3 192.168.1.23\n");
  });

  it("is named in a warning, with how to end the maintenance", () => {
    expect(warn.mock.calls.map(([text]) => text)).toEqual([
      "in maintenance: lb1, etcd1, cp1, w1. Nothing contacts them, and no change reaches them.\n" +
        "  fix: when they are back, take `maintenance: true` out of their entries and run `pulumi up`",
    ]);
  });
});

it("a host that has been in maintenance from the beginning is no member yet", async () => {
  const fresh = await stack(true);
  expect(linesOf(fresh, "reconcile-members", "NODES", "w1")).toEqual(["w1 - - -"]);
  expect(linesOf(fresh, "verify", "NODES", "cp1")).toEqual([
    "cp1 192.168.1.21 control-plane - maintenance",
  ]);
  expect(linesOf(fresh, "etcd-reconcile-members", "MEMBERS", "etcd1")).toEqual([
    "etcd1 192.168.1.31 - maintenance",
  ]);
});

it("of two clones, the one that is not in maintenance is checked again", async () => {
  const clones = {
    cp1: "machine-id 1",
    lb1: "machine-id 2",
    lb2: "machine-id 1",
    w2: "machine-id 2",
  };
  const { commands } = await stack(true, { preflights: clones });
  const rechecks = [...commands.keys()].filter((name) => name.endsWith("-recheck"));
  // lb2 comes before cp1 in the stack file.
  expect(rechecks.sort()).toEqual(["lb2-recheck", "w2-recheck"]);
});

it("a node joins again after its maintenance, once: its Node may have been deleted", async () => {
  const stateOf = (product: Plan, names: readonly string[]): Parameters<typeof plan>[1] => ({
    state: Object.fromEntries(
      names.map((name) => [name, { stdin: product.command(name).inputs["stdin"] }]),
    ),
  });
  const steps = ["cp1", "cp2", "w1", "w2"].flatMap((one) => [`${one}-certificates`, `${one}-join`]);
  const differing = (one: Plan, other: Plan): string[] =>
    steps.filter(
      (step) =>
        parameter(one, step, "AFTER_MAINTENANCE") !== parameter(other, step, "AFTER_MAINTENANCE"),
    );
  const back = await stack(false, stateOf(after, ["verify"]));
  expect(differing(before, back)).toEqual(["cp1-certificates", "cp1-join", "w1-join"]);
  const next = await stack(false, stateOf(back, ["verify", "cp1-join", "w1-join"]));
  expect(differing(back, next)).toEqual([]);
  expect(parameter(after, "reconcile-members", "NODES_IN_MAINTENANCE")).toBe("cp1 w1");
});

it("what a worker's join has printed adds no line to a control plane node's list", async () => {
  const forged = await stack(true, { printed: { "w1-join": "id - -\ncp2 id --all -\n" } });
  expect(linesOf(forged, "reconcile-members", "NODES", "w1")).toEqual([
    "w1 id_-_-_cp2_id_--all_- - -",
  ]);
  expect(linesOf(forged, "reconcile-members", "NODES", "cp2")).toHaveLength(1);
});
