import { idAfterFirstFormat } from "../../../cli/commands/adopt/own/firstFormat";
import { memberParameters } from "../../support/etcdHost";
import { joined, JoiningEtcd, names } from "../../support/joiningEtcd";
import { succeeded, type Outcome } from "../../support/sandbox";

const state = "/var/lib/kubeadm-ha";
const CLUSTER_ID = idAfterFirstFormat("c1");
const member = { ...memberParameters("etcd2", names), CLUSTER_ID };

let host: JoiningEtcd;
beforeEach(() => {
  host = new JoiningEtcd();
  host.running(...names);
  host.etcd.holds("etcd2", "c1");
  host.etcd.setRecord("members", "etcd2 192.168.1.32 unchecked/192.168.1.32/1");
  host.write(`${state}/backup.env`, "SNAPSHOTS_KEPT=3\nSNAPSHOTS_MIB=100\n");
  host.write(`${state}/before-adoption/configuration.tar`, "");
});
afterEach(() => host.remove());

function takeOver(): Outcome {
  const { HOST_NAME, ADDRESS, MEMBERS } = member;
  return host.step("take-over-etcd", { HOST_NAME, ADDRESS, CLUSTER_ID, MEMBERS });
}

it("an etcd of format 1 gets a snapshot and a new record, and its member keeps its id and its data", () => {
  expect([takeOver(), takeOver()]).toEqual([succeeded, succeeded]);
  expect(host.has(`${state}/before-adoption/etcd.db`)).toBe(true);
  expect([host.etcd.record("cluster"), host.etcd.record("members")]).toEqual([CLUSTER_ID, ""]);
  expect(host.step("join-etcd", member)).toEqual(joined("id-etcd2"));
  expect(host.read(`${state}/etcd-member`)).toBe(`${CLUSTER_ID} id-etcd2\n`);
  expect(host.read("/var/lib/etcd/member/id")).toBe("id-etcd2\n");
  expect(host.etcd.changes().filter((one) => one.startsWith("member"))).toEqual([]);
});

it("the data of another cluster's member are not taken for those of format 1", () => {
  host.etcd.holds("etcd2", "c2");
  host.etcd.setRecord("cluster", CLUSTER_ID);
  host.expectRefused(host.step("join-etcd", member), "that this stack did not write");
});
