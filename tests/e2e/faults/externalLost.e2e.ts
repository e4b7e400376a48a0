import { members } from "../support/cluster/etcd";
import { powerOff, powerOnLost } from "../support/faults/machines";
import { expectServing, expectStoodDown } from "../support/faults/standDown";
import { restoring } from "../support/restore/backup";
import {
  balancers,
  controlPlanes,
  etcdHosts,
  etcdHostsIn,
  expectEtcdServers,
  external,
  healthy,
  holder,
  holders,
  nodeNames,
} from "../support/suite/external";
import type { Edit, HostEntry } from "../support/suite/stackFile";
import { upWhileWriting } from "../support/writes/upWhileWriting";

/** The first member runs the steps for the whole etcd cluster. */
const [lostMember = "", ...remainingMembers] = etcdHosts;
/** The remaining members and the new one. */
const membersAfter = [...remainingMembers, "etcd4"];

/** The lost hosts. */
let lost: readonly string[] = [];
const isLeft = ({ name }: HostEntry): boolean => !lost.includes(name);

/** Marks both as gone, and adds a member. */
const bothLost: Edit = (stack) => {
  const { hosts = [] } = stack.config["kubeadm-ha:loadBalancer"];
  for (const host of [...hosts, ...etcdHostsIn(stack)]) {
    if (!isLeft(host)) host["gone"] = true;
  }
  etcdHostsIn(stack).push(external.hostEntry("etcd4", 34));
};

/** Later their entries are deleted. */
const entriesDeleted: Edit = (stack) => {
  bothLost(stack);
  const { "kubeadm-ha:etcd": etcd, "kubeadm-ha:loadBalancer": balancer } = stack.config;
  etcd.hosts = etcdHostsIn(stack).filter(isLeft);
  balancer.hosts = (balancer.hosts ?? []).filter(isLeft);
};

/** Expects exactly these members, all healthy, and API servers that use exactly them. */
async function expectMembers(names: readonly string[]): Promise<void> {
  const there = await members(external, names.at(-1) ?? "");
  expect(there.map(({ name }) => name)).toEqual(names);
  for (const member of there) expect(member).toMatchObject({ started: true, learner: false });
  await expectEtcdServers(external, names);
}

beforeAll(async () => {
  await external.ensureCluster();
  await healthy();
});

afterAll(() => external.removeHosts());

describe("an etcd member and the load balancer with the virtual IP, permanently lost", () => {
  let remainingBalancers: readonly string[];

  it("are removed in one run, in which a new member joins while a client writes", async () => {
    const before = await members(external, lostMember);
    lost = [lostMember, await holder()];
    remainingBalancers = balancers.filter((name) => !lost.includes(name));
    const addresses = lost.map((name) => external.addressOf(name));
    await Promise.all(lost.map((name) => powerOff(external, name)));
    external.writeStackFile(bothLost);
    await external.addHosts();
    await upWhileWriting(external, `${lost.join(" and ")} lost, etcd4 added`);

    expect(await external.stackOutput("health")).toMatchObject({ nodes: 3, etcdMembers: 3 });
    await expectMembers(membersAfter);
    // The remaining members have not changed.
    const after = await members(external, "etcd4");
    for (const member of before.filter(({ name }) => name !== lostMember)) {
      expect(after).toContainEqual(member);
    }
    expect(await holders(remainingBalancers)).toEqual(remainingBalancers);
    // Neither keepalived nor kubeadm's configuration contains their addresses any more.
    const peers = await Promise.all(
      remainingBalancers.map((name) =>
        external.outputOf(name, "cat /etc/keepalived/keepalived.conf"),
      ),
    );
    const record = await external.kubectl("-n kube-system get configmap kubeadm-config -o yaml");
    for (const address of addresses) {
      expect(peers.join("\n")).not.toContain(address);
      expect(record).not.toContain(`https://${address}:`);
    }
    await healthy({ balancers: remainingBalancers, etcdHosts: membersAfter });
    expect((await external.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
  });

  it("stand down when they return", async () => {
    await Promise.all(lost.map((name) => powerOnLost(external, name)));
    for (const name of lost) await expectStoodDown(external, name);
    expect(await holders()).toEqual(remainingBalancers);
    await Promise.all(lost.map((name) => powerOff(external, name)));
  });

  it("leave the state when their entries are deleted, without contacting any host", async () => {
    const others = [...remainingBalancers, ...membersAfter, ...nodeNames];
    const logins = await external.sshLoginsOf(others);
    external.writeStackFile(entriesDeleted);
    const run = await external.pulumiUp();
    expect([...run.changed].sort()).toEqual(
      lost.flatMap((name) => [`deleted ${name}-claim`, `deleted ${name}-teardown`]).sort(),
    );
    expect(await external.sshLoginsOf(others)).toEqual(logins);
  });

  it("two more members stand down if they return after a restore, and a run takes them back", async () => {
    const left = membersAfter.slice(0, -1);
    const restored: Edit = (stack) => {
      entriesDeleted(stack);
      restoring({ from: "member", host: "etcd4", reason: "two members lost" })(stack);
    };
    await Promise.all(left.map((name) => powerOff(external, name)));
    external.writeStackFile((stack) => {
      restored(stack);
      for (const host of etcdHostsIn(stack)) if (left.includes(host.name)) host["gone"] = true;
    });
    await external.pulumiUp();
    await Promise.all(left.map((name) => powerOnLost(external, name)));
    for (const name of left) {
      await expectStoodDown(external, name);
      expect(await external.outputOf(name, "ls /var/lib/etcd/member/snap")).toContain("db");
    }
    for (const name of ["etcd4", ...remainingBalancers, ...controlPlanes])
      await expectServing(external, name);

    external.writeStackFile(entriesDeleted);
    await external.pulumiUp();
    for (const name of left) await expectServing(external, name);
    await expectMembers(membersAfter);
    await healthy({ balancers: remainingBalancers, etcdHosts: membersAfter });
  });
});
