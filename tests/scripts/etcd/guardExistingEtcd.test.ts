import type { StepParameters } from "../../../components/steps/steps";
import { FakeEtcd } from "../../support/fakeEtcd";
import { Sandbox, succeeded, type Outcome } from "../../support/sandbox";

const addresses = {
  cp1: "192.168.1.21",
  cp2: "192.168.1.22",
  w1: "192.168.1.101",
  w2: "192.168.1.102",
};
type Name = keyof typeof addresses;

let machine: Sandbox;
let etcd: FakeEtcd;
beforeEach(() => {
  machine = new Sandbox();
  etcd = new FakeEtcd(machine);
  etcd.add("etcd1", addresses.cp1);
  etcd.add("etcd2", addresses.cp2);
  etcd.add("etcd3", addresses.w1);
  machine.stub("getent");
  machine.stub("ip", `[[ $* != *" ${addresses.cp1}" && $* != *" 10.0.0.1" ]] || echo eth0`);
});
afterEach(() => machine.remove());

const guard = (ACTION: StepParameters["guard-existing-etcd"]["ACTION"], name: Name): Outcome =>
  machine.step("guard-existing-etcd", {
    HOST_NAME: "cp1",
    ACTION,
    GUARDED_NAME: name,
    GUARDED_ADDRESS: addresses[name],
    // The endpoints do not name the third member.
    ETCD_ENDPOINTS: `https://${addresses.cp1}:2379 https://${addresses.cp2}:2379`,
    ETCD_PREFIX: "/registry/",
  });
const editMembers = (from: string, to: string): void =>
  machine.write("/etcd/members", (machine.read("/etcd/members") ?? "").replaceAll(from, to));

it.each(["restart", "fault", "return"] as const)(
  "%s passes with all members, and only reads",
  (action) => {
    etcd.setLeader("etcd1");
    expect([guard(action, "cp1"), etcd.changes()]).toEqual([succeeded, []]);
  },
);

it.each(["cp1", "w1"] as const)("keeps %s in service while another member is down", (name) => {
  etcd.stop(addresses.cp2);
  expect(guard("restart", name)).toEqual({
    code: 1,
    stdout: "",
    stderr:
      `cp1: guard-existing-etcd: your etcd has 3 voting members and needs 2; without ${name} only 1 would be healthy\n` +
      "  fix: see that these members serve, and that cp1 reaches them: etcd2 (https://192.168.1.22:2379); then run this command again\n",
  });
});

it("lets a host go that has no member, or the one that is down", () => {
  etcd.stop(addresses.cp2);
  expect([guard("restart", "w2"), guard("return", "w2"), guard("restart", "cp2")]).toEqual(
    Array(3).fill(succeeded),
  );
});

it("lets one of two members restart, but gives it no fault", () => {
  etcd.remove("etcd3");
  etcd.add("new", addresses.w2, { learner: true });
  expect(guard("restart", "cp1")).toEqual(succeeded);
  expect(guard("fault", "cp1").stderr).toMatch(
    /has 2 voting members .*\n.*first move your etcd's members/,
  );
});

it("does not take an etcd that is silent for one without members", () => {
  etcd.stop(addresses.cp1);
  etcd.stop(addresses.cp2);
  expect(guard("restart", "w1").stderr).toContain("your etcd does not answer at https://");
  expect(guard("return", "w1").code).toBe(1);
});

it("waits until the member of a host serves again", () => {
  etcd.stop(addresses.w1);
  expect(guard("return", "w1").stderr).toContain(
    "your etcd does not serve again at https://192.168.1.101:2379 after w1 was out of service",
  );
  etcd.start(addresses.w1);
  expect(guard("return", "w1")).toEqual(succeeded);
});

it.each([
  ["a DNS name", "etcd3.example.com", "w1"],
  ["another address of the host", "10.0.0.1", "cp1"],
] as const)("finds a member by %s", (_, host, name) => {
  machine.stub("getent", `[[ $2 != etcd3.example.com ]] || echo "${addresses.w1} STREAM"`);
  editMembers(addresses[name], host);
  etcd.start(host);
  etcd.stop(addresses[name === "w1" ? "cp1" : "w1"]);
  expect(guard("restart", name).stderr).toContain(`without ${name} only 1 would be healthy`);
});

it("asks a member that advertises a local URL at its peer address", () => {
  editMembers(`${addresses.w1}:2379`, "127.0.0.1:2379");
  expect(guard("fault", "cp1")).toEqual(succeeded);
});

it("counts the endpoints only if etcd forbids the list of its members", () => {
  machine.write("/etcd/unlisted", "2\n");
  expect(guard("fault", "cp1")).toEqual(succeeded);
  machine.write("/etcd/restricted", "");
  expect(guard("fault", "cp1").stderr).toContain("your etcd has 2 voting members");
});
