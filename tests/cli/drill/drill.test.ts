import {
  faults,
  planFault,
  faultSecondsOf,
  type Fault,
  type PlannedFault,
} from "../../../cli/commands/drill/faults";
import { runDrill, type DrillContext } from "../../../cli/commands/drill/runDrill";
import { Failure } from "../../../config/common/failure";
import type { SpecInput } from "../../../config/schema/spec";
import { ObservedCluster } from "../../support/observedCluster";
import { specOf } from "../../support/spec";
import { hosts, stackFile } from "../../support/stackFile";

// jest's timers are only the global ones.
jest.mock("node:timers/promises", () => ({
  setTimeout: (time: number) => new Promise((resolve) => setTimeout(resolve, time)),
}));

const plan = (
  fault: Fault,
  file: SpecInput,
  change?: (cluster: ObservedCluster) => void,
  node?: string,
) => {
  const cluster = new ObservedCluster(file);
  change?.(cluster);
  return planFault(fault, specOf(file), cluster.status(), node);
};
/** Three control planes that are load balancers, with stacked etcd. */
const three = stackFile(
  { workers: 0 },
  {
    loadBalancer: {
      kind: "nginx",
      onControlPlanes: true,
      port: 8443,
      virtualIp: "192.168.1.9",
    },
  },
);
const external = stackFile({
  controlPlanes: 2,
  balancers: 2,
  virtualIp: true,
  etcd: 3,
  workers: 1,
});

describe("the host of a fault", () => {
  beforeEach(() => jest.spyOn(Math, "random").mockReturnValue(0.99));
  afterEach(() => jest.restoreAllMocks());

  it.each<[Fault, SpecInput, string, PlannedFault["parameters"]]>([
    ["virtual-ip", external, "lb1", { ACTION: "stop", TARGET: "keepalived", PEERS: "" }],
    ["load-balancer", external, "lb1", { ACTION: "stop", TARGET: "haproxy", PEERS: "" }],
    ["load-balancer", three, "cp1", { ACTION: "stop", TARGET: "nginx", PEERS: "" }],
    ["api-server", external, "cp2", { ACTION: "kill", TARGET: "kube-apiserver", PEERS: "" }],
    ["etcd-leader", external, "etcd1", { ACTION: "kill", TARGET: "etcd", PEERS: "" }],
    [
      "control-plane",
      three,
      "cp3",
      {
        ACTION: "isolate",
        TARGET: "keepalived",
        PEERS: "192.168.1.21,192.168.1.22,192.168.1.9",
      },
    ],
    [
      "control-plane",
      stackFile({ workers: 1 }),
      "cp3",
      {
        ACTION: "isolate",
        TARGET: "",
        PEERS: "192.168.1.11,192.168.1.21,192.168.1.22,192.168.1.101",
      },
    ],
  ])("%s", (fault, file, host, parameters) => {
    expect(plan(fault, file)).toEqual({ host, parameters, seconds: 30 });
  });

  it.each([
    ["a worker", stackFile({ workers: 1 }), "w1", "", [11, 21, 22, 23]],
    ["a worker beside one control plane", stackFile({ controlPlanes: 1 }), "w1", "", [11, 21, 102]],
    ["a node that may have the virtual IP", three, "cp2", "keepalived", [21, 23, 9]],
  ])("node, for %s", (_, file, host, TARGET, peers) => {
    const PEERS = peers.map((last) => `192.168.1.${last}`).join();
    expect(plan("node", file, undefined, host)).toEqual({
      host,
      parameters: { ACTION: "remove", TARGET, PEERS },
      seconds: 395,
    });
  });
});

describe("no fault is planned", () => {
  it.each(Object.keys(faults) as Fault[])("in a cluster that is not healthy: %s", (fault) => {
    const failing = (): unknown => plan(fault, external, (cluster) => cluster.silence("cp2"));
    expect(failing).toThrow(/^the cluster is degraded, so no fault was caused:\n {2}HostUnreach/);
  });

  it("while a host is being changed", () => {
    const change = (cluster: ObservedCluster): unknown =>
      cluster.change("etcd2", { changing: true });
    expect(() => plan("api-server", external, change)).toThrow("is under way on etcd2");
  });

  const [first, second, third] = hosts("cp", 3, 20);
  const inMaintenance = stackFile(
    {},
    {
      controlPlanes: [first, second, { ...third, maintenance: true }] as SpecInput["controlPlanes"],
    },
  );
  it.each<[string, Fault, SpecInput, string]>([
    ["a virtual IP", "virtual-ip", stackFile(), "no virtual IP"],
    ["a second load balancer", "load-balancer", stackFile(), "no virtual IP"],
    [
      "a second API server",
      "api-server",
      stackFile({ controlPlanes: 1 }),
      "only 0 of 1 would work",
    ],
    ["an etcd member to spare", "etcd-leader", inMaintenance, "only 1 of 3 would work, and 2 are"],
    ["a control plane to spare", "control-plane", inMaintenance, "only 1 of 3 would work, and 2"],
  ])("without %s", (_, fault, file, message) => {
    expect(() => plan(fault, file)).toThrow(message);
  });

  it.each([
    ["cp3", "cp3 is in maintenance"],
    ["cp2", "only 1 of 3 would work, and 2"],
  ])("for the node %s while cp3 is in maintenance", (node, message) => {
    expect(() => plan("node", inMaintenance, undefined, node)).toThrow(message);
  });
});

it.each<[Fault, SpecInput["failover"], string | undefined, number]>([
  // The node must be Ready again before its pods are evicted.
  ["control-plane", "fast", undefined, 21],
  ["control-plane", "fast", "0", 10],
  ["control-plane", "fast", "120", 30],
  ["node", "default", undefined, 15 + 50 + 300 + 30],
  ["node", "fast", undefined, 12 + 16 + 30 + 30],
  ["node", "fast", "120", 12 + 16 + 120 + 30],
  ["node", "fast", "86400", 1800],
])(
  "the fault %s with failover: %s and the toleration %s lasts %i s",
  (fault, failover, own, seconds) => {
    const extraArgs = { ...(own && { "default-unreachable-toleration-seconds": own }) };
    const kubernetes = { version: "1.37.2", cluster: { apiServer: { extraArgs } } };
    expect(faultSecondsOf(fault, specOf(stackFile({}, { failover, kubernetes })))).toBe(seconds);
  },
);

describe("a drill", () => {
  beforeEach(() => {
    jest.useFakeTimers();
    jest.spyOn(process.stderr, "write").mockReturnValue(true);
  });
  afterEach(() => {
    jest.useRealTimers();
    jest.restoreAllMocks();
  });

  const planned = {
    host: "cp1",
    parameters: { ACTION: "kill", TARGET: "etcd", PEERS: "" },
    seconds: 30,
  } as const;
  /** @returns what it printed, how it failed, and what was run on hosts. */
  async function drill(more: Partial<DrillContext>, downtimes: readonly number[] = [0.2, 1.9]) {
    const printed: string[] = [];
    const run = jest.fn(() => Promise.resolve(""));
    const result = runDrill(planned, {
      hosts: { run },
      clients: downtimes.map((seconds) => ({ problem: undefined, downtimeSince: () => seconds })),
      waitForHealth: () => Promise.resolve(new ObservedCluster(external).status()),
      requireSmokeTest: () => Promise.resolve(),
      print: (line) => void printed.push(line),
      ...more,
    }).then(
      () => "",
      (error: Failure) => error.message,
    );
    await jest.runAllTimersAsync();
    return { printed, failure: await result, steps: run.mock.calls };
  }

  it("prints the downtime of the client that was without the API for the longest time", async () => {
    const { printed, failure, steps } = await drill({});
    expect([printed, failure]).toEqual([
      ["cp1: the fault has begun", "downtime: 1.9 s", "healthy after 30 s"],
      "",
    ]);
    const parameters = { ...planned.parameters, DURATION: "30" };
    expect(steps).toEqual([["cp1", "begin-drill", parameters]]);
  });

  it("reports on the applications during the fault, which that does not prolong", async () => {
    const watch = jest.fn(() => new Promise<void>((resolve) => setTimeout(resolve, 20_000)));
    const { printed } = await drill({ watch });
    expect([watch.mock.calls.length, printed.at(-1)]).toEqual([1, "healthy after 30 s"]);
  });

  it("causes no fault if a client cannot write", async () => {
    const clients = [{ problem: "connect ECONNREFUSED", downtimeSince: () => 0 }];
    const { failure, steps } = await drill({ clients });
    expect(failure).toContain("no fault was caused: connect ECONNREFUSED");
    expect(steps).toEqual([]);
  });

  it("fails if the API was unavailable for too long", async () => {
    const { printed, failure } = await drill({}, [0.1, 12.3]);
    expect(printed).toContain("downtime: 12.3 s");
    expect(failure).toBe("the API accepted no writes for more than 10 s");
  });

  it("fails if the cluster looks healthy, but test pods do not work in it", async () => {
    const requireSmokeTest = (): Promise<void> =>
      Promise.reject(new Failure("DNS does not answer"));
    const { printed, failure } = await drill({ requireSmokeTest });
    expect([printed, failure]).toEqual([
      ["cp1: the fault has begun", "downtime: 1.9 s"],
      "DNS does not answer",
    ]);
  });

  it("fails if the cluster does not recover", async () => {
    const status = new ObservedCluster(external).notReady("w1").status();
    const { failure } = await drill({ waitForHealth: () => Promise.resolve(status) });
    expect(failure).toContain("still has problems:\n  NodeNotReady: not Ready: w1");
  });
});
