import { spreadCoredns } from "../support/cluster/coredns";
import { ctrlCDuringUp } from "../support/faults/interruption";
import { moments } from "../support/faults/moments";
import { changedBetween, footprintOf, type Footprint } from "../support/hosts/footprint";
import { notDeletedYet } from "../support/suite/exportedState";
import { suite } from "../support/suite/suites";

const pair = suite("pair");
const hosts = ["lb", "cp1", "w1"];
const replace = (...targets: string[]): string[] =>
  targets.flatMap((target) => ["--replace", target]);

/** The cluster and its hosts, without the claims, which are created again. */
async function footprint(): Promise<Footprint> {
  const all = await footprintOf(pair, hosts);
  const others = Object.entries(all).filter(([what]) => !what.endsWith("/kubeadm-ha/claim"));
  return Object.fromEntries(others);
}

let before: Footprint;
beforeAll(async () => {
  await pair.ensureCluster();
  await spreadCoredns(pair);
  await pair.kubectl("create configmap kept --from-literal=by=etcd");
  before = await footprint();
});
afterAll(async () => {
  await pair.kubectl("delete configmap kept");
});

/** Nothing was changed or restarted, and etcd has its data. */
async function expectUntouched(): Promise<void> {
  expect(changedBetween(before, await footprint())).toEqual([]);
  expect(await pair.kubectl("get configmap kept -o 'jsonpath={.data.by}'")).toBe("etcd");
}

it("running all steps again changes and restarts nothing, also if that run is interrupted and repeated", async () => {
  const flags = replace("**Command::*");
  // In its last step, before Pulumi deletes what it has replaced.
  await ctrlCDuringUp(pair, { ...moments.verification, flags });
  expect(await notDeletedYet(pair)).toContain("cp1-teardown");
  const run = await pair.pulumiUp(flags);
  expect(run.changed).toEqual(
    expect.arrayContaining(["replaced cp1-prepare", "replaced lb-configure"]),
  );
  expect(await notDeletedYet(pair)).toEqual([]);
  await expectUntouched();
});

it("refuses to replace the cluster's keys before any host is contacted", async () => {
  const logins = await pair.sshLoginsOf(hosts);
  await expect(pair.pulumiPreview(replace("**"))).rejects.toThrow(/cannot be replaced/);
  await expect(pair.pulumiUp(replace("**"))).rejects.toThrow(/cannot be replaced/);
  expect(await pair.sshLoginsOf(hosts)).toEqual(logins);
  await pair.pulumiUp(["--expect-no-changes"]);
  await expectUntouched();
});
