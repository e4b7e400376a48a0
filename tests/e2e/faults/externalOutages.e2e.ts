import { leader } from "../support/cluster/etcd";
import { actions, fault } from "../support/faults/fault";
import { isolate, reconnect } from "../support/faults/machines";
import { expectSurvival, type Fault } from "../support/faults/trials";
import { balancers, etcdHosts, external, healthy, holder } from "../support/suite/external";

const { off, on, shell } = actions(external);

beforeAll(async () => {
  await external.ensureCluster();
  await healthy();
});

/** Injects the fault while a client writes through the virtual IP. */
function survives(fault: Fault): Promise<void> {
  return expectSurvival(external, fault, () => healthy());
}

/** Powers a host off, and on again when the client's writes succeed again. */
function outage(name: string, choose: () => Promise<string>): Fault {
  return fault(name, choose, off, on);
}

const other = (name: string): string => balancers.find((one) => one !== name) ?? "";

describe("no acknowledged write is lost and the API recovers quickly when", () => {
  it("an etcd follower is powered off", () =>
    survives(
      outage("etcd follower powered off", async () => {
        const leads = await leader(external, "etcd1");
        return etcdHosts.findLast((name) => name !== leads) ?? "";
      }),
    ));

  it("etcd's leader is killed", () =>
    survives(fault("etcd killed", () => leader(external, "etcd1"), shell("pkill -KILL -x etcd"))));

  it("the other load balancer is powered off", () =>
    survives(outage("other load balancer powered off", async () => other(await holder()))));

  it("HAProxy is killed", () =>
    survives({
      name: "HAProxy killed",
      inject: async () => {
        await external.outputOf(await holder(), "systemctl kill --signal KILL haproxy");
      },
    }));

  it("HAProxy is stopped", async () => {
    let hit = "";
    await survives({
      name: "HAProxy stopped",
      async inject() {
        hit = await holder();
        await external.outputOf(hit, "systemctl stop haproxy");
      },
      async repair() {
        expect(await holder()).toBe(other(hit));
        await external.outputOf(hit, "systemctl start haproxy");
      },
    });
    // The virtual IP does not return to a load balancer that works again.
    expect(await holder()).toBe(other(hit));
  });

  it("the control plane that the client uses is isolated from the network", async () => {
    let hit = "";
    await survives({
      name: "control plane isolated from the network",
      async inject(writer) {
        hit = await writer.serverBehind(await holder());
        await isolate(external, hit);
      },
      repair: () => reconnect(external, hit),
    });
  });
});
