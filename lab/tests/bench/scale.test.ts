import { untilItAnswers } from "../../../components/engine/firstContact";
import { figures } from "../../bench/scale/figures";
import { openGreeters } from "../../bench/scale/greeters";
import { imaginaryHosts, portsFor } from "../../bench/scale/stack";

describe("imaginary hosts", () => {
  const ports = Array.from({ length: portsFor(1000) }, (_, i) => 30_000 + i);
  const hosts = (controlPlanes, workers) => {
    const all = imaginaryHosts({ controlPlanes, workers }, ports);
    return [...all.loadBalancer.hosts, ...all.controlPlanes, ...all.workers];
  };

  it("have a name, an address and a port of their own", () => {
    for (const field of [(one) => one.name, (one) => one.address, (one) => one.ssh.port])
      expect(new Set(hosts(5, 1000).map(field).filter(Boolean)).size).toBe(1006);
  });

  it("stay as they are in a larger stack", () =>
    expect(hosts(5, 11)).toEqual(expect.arrayContaining(hosts(3, 10))));

  it("greet as the program expects", async () => {
    const greeters = await openGreeters(2);
    const once = { attempts: 1, pause: 0, answer: 10_000 };
    try {
      expect(new Set(greeters.ports).size).toBe(2);
      for (const port of greeters.ports)
        await expect(untilItAnswers({ host: "127.0.0.1", port }, once)).resolves.toBeUndefined();
    } finally {
      greeters.close();
    }
  });
});

describe("the figures of many workers", () => {
  const cost = (seconds, stopped = false) => ({ seconds, memory: 6e8, stopped });
  const runs = (create) => ({ create, unchanged: cost(10), added: cost(15) });
  const size = (workers, byDefault, skipping) => ({
    workers,
    preview: cost(1),
    byDefault: runs(byDefault),
    skipping: runs(skipping),
  });
  const { grid, measurements } = figures(
    [size(10, cost(20), cost(10)), size(100, cost(1800, true), cost(40))],
    { worker: 50_000, controlPlane: 90_000 },
  );

  it("show a stopped run as stopped", () =>
    expect(grid).toContainEqual(["create", "20 s, 0.6 GB", "stopped, 0.6 GB"]));

  it("have no duration for it", () =>
    expect(measurements.map(({ what, value }) => [what, value])).toEqual([
      ["state per worker", 50],
      ["state per control plane", 90],
    ]));

  it("end with the largest creation", () => {
    const state = { worker: 1, controlPlane: 1 };
    const all = figures([size(10, cost(20), cost(1)), size(100, cost(90), cost(1))], state);
    expect(all.measurements.slice(-2)).toEqual([
      { what: "100 workers created", value: 90, unit: "s" },
      { what: "100 workers created: memory", value: 600, unit: "MB" },
    ]);
  });
});
