import { maintain, type MaintenanceOptions } from "../../../cli/commands/maintenance/maintain";
import {
  chosenHosts,
  outageOf,
  maintenanceParametersOf,
  maintainedHostsOf,
} from "../../../cli/shared/hosts/maintainedHosts";
import { NodeTurns } from "../../../cli/shared/turns/nodeTurns";
import type { Spec } from "../../../config/schema/spec";
import { FakeHosts } from "../../support/fakeHosts";
import { specOf } from "../../support/spec";
import { hosts, stackFile } from "../../support/stackFile";

const names = (spec: Spec): string[] => maintainedHostsOf(spec).map(({ name }) => name);
const named = (spec: Spec, name: string) => {
  const [host] = chosenHosts(maintainedHostsOf(spec), [name]);
  if (host === undefined) throw new Error(name);
  return host;
};

describe("the hosts of a stack", () => {
  const workers = hosts("w", 2, 100).map((one, i) => ({ ...one, maintenance: i === 1 }));

  it("are maintained in this order, without those in maintenance", () => {
    const spec = specOf(stackFile({ etcd: 3, balancers: 2 }, { workers }));
    const all = ["w1", "cp1", "cp2", "cp3", "etcd1", "etcd2", "etcd3", "lb1", "lb2"];
    expect(names(spec)).toEqual(all);
    expect(() => chosenHosts(maintainedHostsOf(spec), ["w2"])).toThrow(
      "not in the stack file, or in maintenance there: w2; the other hosts are w1, cp1",
    );
  });

  it("have an etcd member, or a virtual IP that another one can take over", () => {
    const spec = specOf(stackFile({ etcd: 3, balancers: 2, virtualIp: true }));
    expect(maintenanceParametersOf(spec, named(spec, "cp1"))).toMatchObject({
      MEMBERS: "",
      VIRTUAL_IP: "",
    });
    expect(maintenanceParametersOf(spec, named(spec, "etcd2")).MEMBERS).toMatch(
      /^etcd1 192\.168\.1\.31\n/,
    );
    expect(maintenanceParametersOf(spec, named(spec, "lb2")).VIRTUAL_IP).toBe("192.168.1.9");
    const single = specOf(stackFile({ virtualIp: true }));
    expect(maintenanceParametersOf(single, named(single, "lb1")).VIRTUAL_IP).toBe("");
  });

  it("are missed by the API if there is no other one", () => {
    const outages = (spec: Spec) => maintainedHostsOf(spec).map((host) => outageOf(spec, host));
    expect(outages(specOf(stackFile({ controlPlanes: 1, workers: 1 })))).toEqual([
      ...[undefined, "no other control plane is in service", "it is the only load balancer"],
    ]);
    expect(outages(specOf(stackFile({ balancers: 2, workers: 0 })))).toEqual(
      Array(5).fill(undefined),
    );
  });
});

describe("a round", () => {
  const spec = specOf(stackFile());
  const order = ["w1", "w2", "cp1", "cp2", "cp3", "lb1"];
  let fleet: FakeHosts;
  let printed: string[];
  beforeEach(() => {
    fleet = new FakeHosts();
    printed = [];
  });
  const print = (line: string) => void printed.push(line);
  const turns = () => new NodeTurns(spec, fleet, "kubeadm-ha maintenance", {}, print);
  const round = (options: Partial<MaintenanceOptions> = {}): Promise<void> =>
    maintain(
      spec,
      { names: [], packages: false, always: true, ...options },
      fleet,
      turns(),
      print,
      { limit: 1000, pause: 0 },
    );

  it.each([
    [false, "held"],
    [true, "yes"],
  ])(
    "applies what is waiting without a reboot, also only a restart (--packages: %s)",
    async (packages, word) => {
      fleet.held.set("w2", { updates: 1 }).set("lb1", { restarts: ["haproxy", "keepalived"] });
      await round({ always: false, packages });
      expect([fleet.updated, fleet.rebooted, [...fleet.begun]]).toEqual([
        [`w2 ${word}`, "lb1 no"],
        [],
        [],
      ]);
      expect(printed).toContain("lb1: restarting haproxy, keepalived");
      expect(printed).toContain("w1: nothing to do");
    },
  );

  it("reboots one host after the other, each when the one before is back in service", async () => {
    await round();
    expect(fleet.rebooted).toEqual(order);
    const ends = fleet.calls.filter((call) => /(begin|end)-maintenance$/.test(call));
    expect(ends).toEqual(order.flatMap((n) => [`${n} begin-maintenance`, `${n} end-maintenance`]));
    expect(printed.slice(0, 3)).toEqual([
      "w1: draining",
      "w1: rebooting",
      "w1: back in service after 0 s",
    ]);
    expect(printed).toContain(
      "lb1: warning: it is the only load balancer, so the API is unavailable while it restarts",
    );
  });

  it("stops at a host that does not work again, and continues with it", async () => {
    fleet.broken.set("cp1 verify-host", "cp1: not healthy");
    await expect(round()).rejects.toThrow(
      "cp1: not healthy\nstopped; the same command continues here. Not done: cp1, cp2, cp3, lb1",
    );
    fleet.broken.clear();
    printed = [];
    await round();
    expect(fleet.rebooted).toEqual(order);
    expect(printed.slice(0, 4)).toEqual([
      "cp1: an earlier call was interrupted here",
      "cp1: back in service",
      "continuing an interrupted `--reboot always`: hosts that it has rebooted are not rebooted again",
      "w1: nothing to do",
    ]);
    // All are done, so the next call reboots them again.
    await round();
    expect(fleet.rebooted).toEqual([...order, ...order]);
  });

  it("that was interrupted at its last host does not begin again", async () => {
    fleet.broken.set("lb1 end-maintenance", "interrupted");
    await expect(round()).rejects.toThrow("interrupted");
    fleet.broken.clear();
    await round();
    expect(fleet.rebooted).toEqual(order);
  });

  it("returns a host to service if its maintenance fails, and names the reason", async () => {
    fleet.broken.set("w1 begin-maintenance", "w1 could not be drained");
    await expect(round({ names: ["w1"] })).rejects.toThrow("w1 could not be drained");
    expect([fleet.begun.size, fleet.inTurn.size]).toEqual([0, 0]);
    expect(fleet.rebooted).toEqual([]);
  });

  it("does nothing where nothing is needed, and does not drain", async () => {
    await round({ always: false });
    expect(printed).toEqual([
      ...order.map((name) => `${name}: nothing to do`),
      "the probe has passed",
    ]);
    expect(fleet.calls.filter((call) => call.includes("-turn "))).toEqual([]);
  });

  it("fails if test pods do not work after the last host", async () => {
    fleet.broken.set("cp1 probe", "cp1: probe: DNS does not answer");
    await expect(round()).rejects.toThrow(
      "the cluster does not work: cp1: probe: DNS does not answer\nthe maintenance of the hosts is done",
    );
    expect(fleet.calls.slice(-2)).toEqual(["lb1 end-maintenance", "cp1 probe"]);
  });

  it("changes nothing while a wanted host is down, but returns others to service; unwanted ones may be down", async () => {
    fleet.begun.add("cp1");
    fleet.down.set("w2", 1);
    await expect(round()).rejects.toThrow(
      /^w2: cannot connect by SSH\n {2}fix: .*nothing else was/,
    );
    expect([fleet.begun.size, fleet.rebooted]).toEqual([0, []]);
    fleet.down.set("w2", 1);
    await round({ names: ["w1", "cp2"] });
    expect(fleet.rebooted).toEqual(["w1", "cp2"]);
  });

  const changes = () => fleet.calls.filter((call) => / (begin|end)-/.test(call));

  it("gives each node a turn from another control plane, and other hosts none", async () => {
    await round({ names: ["lb1", "cp1", "w1"] });
    expect(changes()).toEqual([
      ...["cp1 begin-turn w1", "w1 begin-maintenance", "w1 end-maintenance", "cp1 end-turn w1"],
      ...["cp2 begin-turn cp1", "cp1 begin-maintenance", "cp1 end-maintenance", "cp2 end-turn cp1"],
      ...["lb1 begin-maintenance", "lb1 end-maintenance"],
    ]);
    expect(fleet.given.get("cp1 begin-turn w1")).toMatchObject({ KIND: "drain", REBOOTS: "true" });
    expect(fleet.given.get("cp1 end-turn w1")).toMatchObject({ KIND: "drain", TURN_BEGUN: "yes" });
  });

  it("touches no host whose turn is refused", async () => {
    fleet.broken.set("cp1 begin-turn w2", "default/shop would lose its last Ready pod");
    await expect(round()).rejects.toThrow(
      "last Ready pod\nstopped; the same command continues here. Not done: w2, cp1, cp2, cp3, lb1",
    );
    expect([changes().at(-1), fleet.rebooted]).toEqual(["cp1 begin-turn w2", ["w1"]]);
  });

  it("drains no other node until the applications of the last one are back", async () => {
    fleet.broken.set("cp1 end-turn w1", "default/shop: 1 of 2 pods are Ready");
    await expect(round()).rejects.toThrow("1 of 2 pods");
    fleet.calls.length = 0;
    await expect(round({ names: ["w2"] })).rejects.toThrow("1 of 2 pods");
    expect(changes()).toEqual(["cp1 end-turn w1"]);
    fleet.broken.clear();
    await round();
    expect(changes().slice(1, 3)).toEqual(["cp1 end-turn w1", "cp1 begin-turn w2"]);
    expect(fleet.rebooted).toEqual(order);
  });

  it("returns a node that an interrupted call has only drained, and leaves the turns of others", async () => {
    fleet.inTurn.set("w1", "pulumi up").set("w2", "kubeadm-ha maintenance");
    await round({ always: false });
    expect(changes()).toEqual(["cp1 end-turn w2"]);
    expect(printed[0]).toBe("w2: an earlier call was interrupted here");
  });

  it("returns an interrupted host although the API cannot say which turns have begun", async () => {
    fleet.begun.add("cp1");
    for (const name of ["cp1", "cp2", "cp3"]) fleet.broken.set(`${name} preview-turns`, "no API");
    await round({ always: false });
    expect(changes()).toEqual(["cp1 end-maintenance", "cp2 end-turn cp1"]);
  });

  it("gives up a host that does not come back", async () => {
    const run = maintain(
      spec,
      { names: ["w1"], packages: false, always: true },
      fleet,
      turns(),
      (line) => void (line === "w1: rebooting" && fleet.down.set("w1", 1e6)),
      { limit: 20, pause: 5 },
    );
    await expect(run).rejects.toThrow("w1: has not come back from its reboot");
  });
});
