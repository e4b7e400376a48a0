import { idAfterFirstFormat } from "../../../cli/commands/adopt/own/firstFormat";
import { backupSettings } from "../../../components/render/etcd/backup";
import { backup } from "../../../config/schema/backup";
import { ecdsaKey } from "../../support/companyPki";
import { FakeCluster } from "../../support/fakeCluster";
import { FakeEtcd } from "../../support/fakeEtcd";
import { Sandbox, succeeded, type Outcome } from "../../support/sandbox";

const state = "/var/lib/kubeadm-ha";
const ADDRESS = "192.168.1.21";
const key = ecdsaKey();
let machine: Sandbox;
let cluster: FakeCluster;

beforeEach(() => {
  machine = new Sandbox();
  cluster = new FakeCluster(machine);
  new FakeEtcd(machine).add("cp1", ADDRESS);
  machine.write(`${state}/marker`, "cluster=c1\nname=cp1\nrole=control-plane\n");
  machine.write(`${state}/joined`, "c1\n");
  machine.write(`${state}/backup.env`, backupSettings(backup.parse({}), {}));
  for (const file of ["/etc/kubernetes/kubelet.conf", "/var/lib/kubelet/config.yaml"])
    machine.write(file, "");
  machine.write(`${state}/before-adoption/configuration.tar`, "");
  for (const name of ["ca", "front-proxy-ca", "etcd/ca", "sa"]) {
    for (const folder of [state, "/etc/kubernetes"])
      machine.write(`${folder}/pki/${name}.key`, key);
  }
});
afterEach(() => machine.remove());

const takeOver = (CLUSTER_ID = "c1", more = {}): Outcome =>
  machine.step("take-over", {
    ...{ HOST_NAME: "cp1", ADDRESS, CLUSTER_ID, SETTINGS: "name=kubernetes" },
    ...{ ETCD_TOPOLOGY: "stacked", ...more },
  });

function expectRefused(message: string): void {
  const { code, stderr } = takeOver();
  expect([code, stderr]).toEqual([1, expect.stringContaining(message)]);
  expect(cluster.applied()).toBe("");
}

it("keeps a snapshot, and records the cluster", () => {
  expect(takeOver()).toEqual(succeeded);
  const [snapshot] = machine.list(`${state}/snapshots`);
  expect(machine.inode(`${state}/before-adoption/etcd.db`)).toBe(
    machine.inode(`${state}/snapshots/${snapshot}`),
  );
  const fields = ["clusterId", "settings", "kubeadmRbac", "adopted"].map((field) =>
    cluster.record(field),
  );
  expect(fields).toEqual(["c1", "name=kubernetes", "v1.37.2", "yes"]);
  expect(cluster.applied()).not.toContain("kubeadm-ha:joiners");
});

it("keeps the record of this cluster, and the snapshot of before its adoption", () => {
  machine.write(`${state}/before-adoption/etcd.db`, "former");
  cluster.setRecord("clusterId", "c1");
  cluster.setRecord("members", "cp1");
  expect(takeOver()).toEqual(succeeded);
  expect(cluster.record("members")).toBe("cp1");
  expect(machine.list(`${state}/snapshots`)).toHaveLength(1);
  expect(machine.read(`${state}/before-adoption/etcd.db`)).toBe("former");
});

it("needs neither the API nor etcd before a restore", () => {
  for (const program of ["kubectl", "etcdctl"]) machine.stub(program, "exit 1");
  expect(takeOver("c1", { RESTORE_FOLLOWS: "yes" })).toEqual(succeeded);
});

it("refuses a cluster that another stack has", () => {
  cluster.setRecord("clusterId", "c2");
  expectRefused("another stack of kubeadm-ha has this cluster (id c2)");
});

it("refuses a host that is no member", () => {
  machine.delete(`${state}/joined`);
  expectRefused("there is nothing to take over");
});

it.each(["ca", "front-proxy-ca", "etcd/ca", "sa"])("refuses another %s.key", (name) => {
  machine.write(`${state}/pki/${name}.key`, ecdsaKey());
  expectRefused(`${name}.key in the secret pki is not the key that the cluster uses`);
});

it("changes nothing without a snapshot", () => {
  machine.write("/etcd/damaged", "");
  expectRefused("the new snapshot of etcd is damaged");
});

it("replaces the record of format 1, whose members would look like replaced machines", () => {
  const CLUSTER_ID = idAfterFirstFormat("c0");
  machine.write(`${state}/joined`, `${CLUSTER_ID}\n`);
  cluster.setRecord("clusterId", "c0");
  cluster.setRecord("members", `cp1 control-plane ${ADDRESS} unchecked/${ADDRESS}/1`);
  expect(takeOver(CLUSTER_ID)).toEqual(succeeded);
  expect([cluster.record("clusterId"), cluster.record("members")]).toEqual([CLUSTER_ID, ""]);
});
