import { addressOf, memberParameters } from "../../support/etcdHost";
import { FakeEtcdHost } from "../../support/fakeEtcdHost";
import { Sandbox, succeeded, type Outcome } from "../../support/sandbox";

let machine: Sandbox;
let etcd: FakeEtcdHost;
beforeEach(() => {
  machine = new Sandbox();
  etcd = new FakeEtcdHost(machine);
});
afterEach(() => machine.remove());

const parameters = memberParameters("etcd1", ["etcd1", "etcd2", "etcd3"]);
const init = (): Outcome => machine.step("init-etcd", parameters);
const state = "/var/lib/kubeadm-ha";
const initializing = `${state}/etcd-initializing`;

describe("the initialization", () => {
  it("starts one member alone, and records the cluster in etcd itself", () => {
    expect(init()).toEqual(succeeded);
    expect(etcd.members()).toEqual([
      {
        id: "first-kubeadm-ha-c1",
        status: "started",
        name: "etcd1",
        peerUrl: "https://192.168.1.31:2380",
        learner: false,
      },
    ]);
    expect(etcd.record("cluster")).toBe("c1");
    expect(etcd.record("members")).toBe("");
    expect(machine.read(`${state}/etcd-member`)).toBe("c1 first-kubeadm-ha-c1\n");
  });

  it("leaves no setting by which a later start could initialize another cluster", () => {
    init();
    expect(machine.has("/run/kubeadm-ha/etcd-start.env")).toBe(false);
    expect(machine.read("/etc/etcd/etcd.env")).toBe(parameters.ETCD_ENVIRONMENT);
    expect(parameters.ETCD_ENVIRONMENT).toContain("ETCD_INITIAL_CLUSTER_STATE=existing");
  });

  it("writes the unit and the certificates, and enables the unit last", () => {
    init();
    expect(machine.read("/etc/systemd/system/etcd.service")).toBe(parameters.ETCD_UNIT);
    expect(machine.read("/etc/etcd/pki/server.key")).toBe("our server.key\n");
    expect(machine.mode("/etc/etcd/pki/server.key")).toBe("600");
    expect(machine.mode("/etc/etcd/pki/client.key")).toBe("600");
    expect(machine.mode("/var/lib/etcd")).toBe("700");
    expect(etcd.service()).toEqual(["daemon-reload", "start --no-block etcd", "enable etcd"]);
  });

  it("happens once: a second run changes nothing", () => {
    init();
    machine.forget();
    expect(init()).toEqual(succeeded);
    expect([etcd.changes(), etcd.service()]).toEqual([[], []]);
  });

  it("fails if etcd does not start, and starts again in the next run", () => {
    machine.write("/etcd/broken", "");
    const { code, stderr } = init();
    expect(code).toBe(1);
    expect(stderr).toContain("etcd1: init-etcd: etcd does not start:");
    // This shows the next run that the data are its own.
    expect(machine.read(initializing)).toBe("c1\n");
    machine.delete("/etcd/broken");
    expect(init()).toEqual(succeeded);
    expect(etcd.record("cluster")).toBe("c1");
  });
});

describe("an interrupted initialization", () => {
  it("starts again if there is no record yet", () => {
    init();
    machine.delete("/etcd/keys", `${state}/etcd-initialized`);
    machine.write(initializing, "c1\n");
    expect(init()).toEqual(succeeded);
    expect(etcd.notes()).toContain("an initialization was interrupted here: starting again");
    expect(etcd.record("cluster")).toBe("c1");
    expect(machine.has(initializing)).toBe(false);
  });

  it("continues if there is a record", () => {
    init();
    machine.delete(`${state}/etcd-initialized`, `${state}/etcd-member`);
    machine.write(initializing, "c1\n");
    machine.forget();
    expect(init()).toEqual(succeeded);
    expect(etcd.service()).toEqual(["enable etcd"]);
    expect(machine.read(`${state}/etcd-member`)).toBe("c1 first-kubeadm-ha-c1\n");
  });

  it("starts again if its data are incomplete", () => {
    machine.write(initializing, "c1\n");
    machine.write("/var/lib/etcd/member/wal/0.wal", "half");
    expect(init()).toEqual(succeeded);
    expect(etcd.voters()).toEqual(["etcd1"]);
  });
});

describe("no second cluster is initialized", () => {
  it("if another member of this stack answers", () => {
    etcd.add("etcd2", addressOf("etcd2"));
    expect(init()).toEqual(succeeded);
    expect(etcd.notes()).toContain("already initialized: another member answers");
    expect(etcd.service()).toEqual([]);
    expect(machine.has("/var/lib/etcd/member")).toBe(false);
  });

  it("if another member answers without a majority", () => {
    etcd.add("etcd2", addressOf("etcd2"));
    etcd.add("etcd3", addressOf("etcd3"), { running: false });
    expect(init()).toEqual(succeeded);
    expect(etcd.voters()).toEqual(["etcd2", "etcd3"]);
  });

  it("after an interruption, if another member answers by then", () => {
    machine.write(initializing, "c1\n");
    etcd.add("etcd3", addressOf("etcd3"));
    expect(init()).toEqual(succeeded);
    expect(etcd.service()).toEqual([]);
  });

  it("on a host that is a member, even if all members are down", () => {
    etcd.holds("etcd1", "c1");
    expect(init()).toEqual(succeeded);
    expect(etcd.notes()).toContain("already initialized: this host is a member");
    expect(etcd.service()).toEqual([]);
  });

  const expectRefused = (message: string): void => {
    const { code, stderr } = init();
    expect(code).toBe(1);
    expect(stderr).toContain(`etcd1: init-etcd: ${message}`);
    expect(etcd.service()).toEqual([]);
  };

  it("if something unknown listens on another member's port", () => {
    machine.write("/etcd/listens/192.168.1.33:2380", "");
    expectRefused(
      "something that is not this stack's etcd answers on etcd3 (192.168.1.33); nothing was changed\n",
    );
  });

  it.each([2379, 2380])("if something listens on port %i of this host", (port) => {
    machine.write(`/etcd/listens/192.168.1.31:${port}`, "");
    expectRefused(`something already listens on port ${port}; nothing was changed`);
  });

  it("over etcd data of another origin", () => {
    machine.write("/var/lib/etcd/member/wal/0.wal", "another etcd's");
    expectRefused("/var/lib/etcd already holds etcd data that this stack did not write");
    expect(machine.read("/var/lib/etcd/member/wal/0.wal")).toBe("another etcd's");
  });
});
