import { picture } from "../../../cli/commands/status/picture";
import { statusOf } from "../../../cli/shared/health/status";
import { newHolder } from "../../../components/lock/holder";
import { ObservedCluster } from "../../support/observedCluster";
import { specOf } from "../../support/spec";
import { withPools } from "../../support/stackFile";

const held = { holder: "kubeadm-ha drill by ada@laptop", since: "2026-03-01T10:00:00.000000Z" };

function look(age: number, holder = held.holder) {
  const file = { ...withPools(undefined, [{}]), backup: { enabled: false } };
  const cluster = new ObservedCluster(file);
  const factsOf = (name: string) => {
    const { leases, ...facts } = cluster.factsOf(name);
    const lock = { name: "kubeadm-ha", age, seconds: 45, ...held, holder };
    const certificatesExpire = Date.now() / 1000 + 365 * 86_400;
    return { ...facts, certificatesExpire, ...(leases && { leases: [...leases, lock] }) };
  };
  const status = statusOf({
    spec: { ...specOf(file), name: "prod" },
    answers: new Map(["lb1", "cp1"].map((name) => [name, factsOf(name)])),
    newerPatch: undefined,
    now: new Date(),
  });
  return { status, text: picture(status, new Date(), (_, text) => text) };
}

it("shows who has the cluster's lock, which is no problem", () => {
  const { status, text } = look(9);
  expect([status.state, status.operation]).toEqual(["healthy", held]);
  expect(text).toContain(`  under way       ${held.holder}, since 2026-03-01 10:00:00 UTC\n`);
});

it("does not show a Lease that has expired", () => {
  expect(look(45).status).not.toHaveProperty("operation");
});

it("does not show the lock of a process that has died on this machine", () => {
  const living = newHolder("pulumi up", {});
  // Linux gives no process such an id.
  const dead = living.replace(`process ${process.pid}`, "process 99999999");
  expect(look(9, living).status).toHaveProperty("operation");
  expect(look(9, dead).status).not.toHaveProperty("operation");
  expect(look(9, dead.replace("@", "@another-")).status).toHaveProperty("operation");
});
