import { picture } from "../../../cli/commands/status/picture";
import { statusOf } from "../../../cli/commands/status/status";
import { ObservedCluster } from "../../support/observedCluster";
import { specOf } from "../../support/spec";
import { withPools } from "../../support/stackFile";

const held = { holder: "kubeadm-ha drill by ada@laptop", since: "2026-03-01T10:00:00.000000Z" };

function look(age: number) {
  const file = { ...withPools(undefined, [{}]), backup: { enabled: false } };
  const cluster = new ObservedCluster(file);
  const factsOf = (name: string) => {
    const { leases, ...facts } = cluster.factsOf(name);
    const lock = { name: "kubeadm-ha", age, seconds: 45, ...held };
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
