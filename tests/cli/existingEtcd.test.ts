import { planFault } from "../../cli/commands/drill/faults";
import { maintainedHostsOf, outageOf } from "../../cli/shared/hosts/maintainedHosts";
import { maintain } from "../../cli/commands/maintenance/maintain";
import { alertsOf } from "../../cli/commands/monitoring/alerts";
import { dashboard } from "../../cli/commands/monitoring/dashboard";
import { scrapeJobs } from "../../cli/commands/monitoring/jobs";
import { NodeTurns } from "../../cli/shared/turns/nodeTurns";
import { FakeHosts } from "../support/fakeHosts";
import { ObservedCluster } from "../support/observedCluster";
import { specOf } from "../support/spec";
import { stackFile } from "../support/stackFile";

const file = stackFile(
  { controlPlanes: 2 },
  { etcd: { topology: "existing", endpoints: ["https://etcd.example.com:2379"] } },
);
const spec = { ...specOf(file), name: "prod" };
const cutOff = { apiServerReady: false, readyApartFromEtcd: true } as const;

describe("status", () => {
  it("claims no backup, and misses none", () => {
    expect(new ObservedCluster(file).picture()).toBe(`\
prod is healthy  https://192.168.1.11:6443

  load balancers  lb1: up
  control planes  cp1, cp2: ready, 1.37.2
  etcd            serves cp1, cp2; its members and backups are yours, and not checked
  workers         2 of 2 Ready, 1.37.2
  no spare        the API fails without lb1
  certificates    valid for 301 d
`);
  });

  it("says whether an API server that is not ready lacks etcd", () => {
    expect(new ObservedCluster(file).change("cp1", { apiServerReady: false }).problems()).toEqual([
      "ApiServerDown: the API server on cp1 is not ready",
    ]);
    expect(new ObservedCluster(file).change("cp1", cutOff).problems()).toEqual([
      "ApiServerDown: the API server on cp1 does not reach your etcd",
    ]);
  });

  it("blames etcd if it serves none", () => {
    const cluster = new ObservedCluster(file).change("cp1", cutOff).change("cp2", cutOff);
    expect(cluster.withoutApi().problems().slice(1)).toEqual([
      "EtcdNoMajority: your etcd does not serve the API server on cp1, cp2",
    ]);
  });
});

it("a drill leaves it alone", () => {
  const status = new ObservedCluster(file).status();
  expect(() => planFault("etcd-leader", spec, status)).toThrow("you manage this cluster's etcd");
  expect(planFault("control-plane", spec, status).host).toMatch(/^cp/);
});

it("monitoring needs no metric of its members or backups", () => {
  const alerts = alertsOf(spec, { source: "all", runbooks: "runbooks.md" });
  expect(JSON.stringify([alerts, dashboard(spec), scrapeJobs(spec)])).not.toMatch(
    /etcd_|kube-etcd|newest_backup/,
  );
});

describe("maintenance", () => {
  let fleet: FakeHosts;
  beforeEach(() => (fleet = new FakeHosts()));
  const print = (): void => undefined;
  const round = (...names: string[]): Promise<void> => {
    const turns = new NodeTurns(spec, fleet, "kubeadm-ha maintenance", {}, print);
    const options = { names, packages: false, always: true };
    return maintain(spec, options, fleet, turns, print, { limit: 1000, pause: 0 });
  };

  it("asks etcd through a control plane before each host leaves, and before it returns", async () => {
    await round("w1", "cp2");
    expect(fleet.calls.filter((call) => /guard|(begin|end)-maintenance/.test(call))).toEqual([
      ...["cp1 guard-existing-etcd", "w1 begin-maintenance"],
      ...["cp1 guard-existing-etcd", "w1 end-maintenance"],
      ...["cp2 guard-existing-etcd", "cp2 begin-maintenance"],
      ...["cp2 guard-existing-etcd", "cp2 end-maintenance"],
    ]);
  });

  it("drains no host that etcd needs", async () => {
    fleet.broken.set("cp1 guard-existing-etcd", "no majority");
    await expect(round("cp1", "cp2")).rejects.toThrow("no majority");
    expect([fleet.rebooted, fleet.inTurn.size]).toEqual([[], 0]);
  });

  it("announces the pause of an etcd whose only member is on a node", () => {
    const alone = specOf({
      ...file,
      etcd: { topology: "existing", endpoints: ["https://192.168.1.22:2379"] },
    });
    const planes = maintainedHostsOf(alone).filter(({ role }) => role === "control-plane");
    expect(planes.map((host) => outageOf(alone, host))).toEqual([
      undefined,
      "etcd has only this member",
    ]);
  });
});
