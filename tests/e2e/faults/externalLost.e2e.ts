import { members } from "../support/cluster/etcd";
import { powerOff, powerOnLost, wipe } from "../support/faults/machines";
import { expectAdvice, recover, spareMachine, withoutLostWrites } from "../support/faults/recovery";
import { expectServing, expectStoodDown } from "../support/faults/standDown";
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

/** The first member runs the steps for the whole etcd cluster. */
const [lostMember = "", ...remainingMembers] = etcdHosts;
/** The spare machine, which gets the lost member's name, has the highest address. */
const membersAfter = [...remainingMembers, lostMember];

/** Expects three healthy members, and API servers that use exactly them. */
async function expectMembers(): Promise<void> {
  const there = await members(external, "spare");
  expect(there).toMatchObject(etcdHosts.map((name) => ({ name, started: true, learner: false })));
  await expectEtcdServers(external, membersAfter);
}

/** Runs a command that is killed at each of these steps, and then once more. */
async function killedAt(steps: readonly RegExp[], words: readonly string[]): Promise<void> {
  for (const step of steps) await recover(external, words, step);
  await recover(external, words);
}

beforeAll(async () => {
  await external.ensureCluster();
  await healthy();
});

afterAll(() => external.removeHosts());

it("the load balancer with the virtual IP is replaced by its reinstalled self, although `replace` is killed twice", async () => {
  const name = await holder();
  await withoutLostWrites(external, async () => {
    await wipe(external, name);
    await expectAdvice(external, `replace ${name}`);
    const steps = ["preflight", "configure"].map((step) => new RegExp(`${name}-${step} updating`));
    await killedAt(steps, ["replace", name, "--yes"]);
  });
  await healthy();
});

describe("an etcd member and the load balancer with the virtual IP, permanently lost", () => {
  let lostBalancer: string;
  let remainingBalancers: readonly string[];
  let addresses: readonly string[];

  it("a spare machine replaces the member first, although `replace` is killed twice", async () => {
    const before = await members(external, lostMember);
    const { login, hostKey } = await spareMachine(external, "spare", 34);
    lostBalancer = await holder();
    remainingBalancers = balancers.filter((name) => name !== lostBalancer);
    addresses = [lostMember, lostBalancer].map((name) => external.addressOf(name));
    await withoutLostWrites(external, async () => {
      await Promise.all([lostMember, lostBalancer].map((name) => powerOff(external, name)));
      await expectAdvice(external, `replace ${lostMember}`);
      await killedAt(
        [new RegExp(`${lostMember}-join updating`), /cp1-update updating/],
        ["replace", lostMember, "--with", login, "--host-key", hostKey, "--yes"],
      );
    });
    await expectMembers();
    const after = await members(external, "spare");
    for (const member of before.slice(1)) expect(after).toContainEqual(member);
  });

  it("the load balancer leaves, and nothing has their addresses any more", async () => {
    await withoutLostWrites(external, () =>
      recover(external, ["replace", lostBalancer, "--remove", "--yes"]),
    );
    expect(await external.stackOutput("health")).toMatchObject({ nodes: 3, etcdMembers: 3 });
    expect(await holders(remainingBalancers)).toEqual(remainingBalancers);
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
  });

  it("stand down when they return", async () => {
    const lost = [lostMember, lostBalancer];
    await Promise.all(lost.map((name) => powerOnLost(external, name)));
    for (const name of lost) await expectStoodDown(external, name);
    expect(await holders()).toEqual(remainingBalancers);
    await Promise.all(lost.map((name) => powerOff(external, name)));
  });

  it("the next run takes the load balancer out of the state, without contacting any host", async () => {
    const others = [...remainingBalancers, ...remainingMembers, "spare", ...nodeNames];
    const logins = await external.sshLoginsOf(others);
    const run = await external.pulumiUp();
    expect(run.changed.toSorted()).toEqual(
      ["claim", "teardown"].map((step) => `deleted ${lostBalancer}-${step}`),
    );
    expect(await external.sshLoginsOf(others)).toEqual(logins);
  });

  it("two more members stand down if they return after a restore, and a run takes them back", async () => {
    await Promise.all(remainingMembers.map((name) => powerOff(external, name)));
    await expectAdvice(external, "restore");
    await recover(external, ["restore", "member", "--gone", remainingMembers.join(), "--yes"]);
    await Promise.all(remainingMembers.map((name) => powerOnLost(external, name)));
    for (const name of remainingMembers) {
      await expectStoodDown(external, name);
      expect(await external.outputOf(name, "ls /var/lib/etcd/member/snap")).toContain("db");
    }
    for (const name of ["spare", ...remainingBalancers, ...controlPlanes])
      await expectServing(external, name);

    external.editStackFile((stack) => etcdHostsIn(stack).forEach((host) => delete host["gone"]));
    await external.pulumiUp();
    for (const name of remainingMembers) await expectServing(external, name);
    await expectMembers();
    await healthy({ balancers: remainingBalancers, etcdHosts: membersAfter });
  });
});
