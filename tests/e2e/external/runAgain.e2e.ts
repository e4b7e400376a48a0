import { expectCorednsReady } from "../support/cluster/coredns";
import type { Forwarder } from "../support/faults/loopback";
import { openOtherPorts } from "../support/faults/otherPorts";
import { changedBetween, footprintOf } from "../support/hosts/footprint";
import { commandsOf } from "../support/suite/exportedState";
import { allHosts, etcdHostsIn, external, healthy } from "../support/suite/external";
import { changedSteps } from "../support/suite/pulumiRun";
import { entriesOf } from "../support/suite/smallCluster";
import type { Edit } from "../support/suite/stackFile";

let forwarders: ReadonlyMap<string, Forwarder> = new Map();

const throughOtherPorts: Edit = (stack) => {
  for (const { name, ssh } of [...entriesOf(stack), ...etcdHostsIn(stack)])
    ssh.port = forwarders.get(name)?.port ?? ssh.port;
};

beforeAll(async () => {
  await external.ensureCluster();
  await healthy();
  await expectCorednsReady(external);
});

// The next run of Pulumi uses the usual ports again.
afterAll(async () => {
  external.writeStackFile();
  await Promise.all([...forwarders.values()].map((forwarder) => forwarder.close()));
});

it("another SSH port for every host runs every Command again without a change: no etcd member restarts", async () => {
  const before = await footprintOf(external, allHosts);
  // Positive control: the footprint contains these.
  expect(Object.keys(before)).toEqual(
    expect.arrayContaining(["etcd1 etcd", "etcd1 /etc/etcd/pki/server.key", "lb1 keepalived"]),
  );
  forwarders = await openOtherPorts(external);
  external.writeStackFile(throughOtherPorts);
  const run = await external.pulumiUp();
  // The initialization runs only once.
  const commands = (await commandsOf(external)).filter((name) => !/(^|-)init$/.test(name));
  expect(changedSteps(run)).toEqual(commands.map((name) => `updated ${name}`).sort());
  expect(changedBetween(before, await footprintOf(external, allHosts))).toEqual([]);
});
