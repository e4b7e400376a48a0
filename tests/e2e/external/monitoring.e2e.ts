import { readFileSync } from "node:fs";
import path from "node:path";

import { eventually } from "../support/eventually";
import { startPrometheus, type Prometheus } from "../support/monitoring/prometheus";
import {
  allHosts,
  balancers,
  controlPlanes,
  etcdHosts,
  external,
  healthy,
  monitored,
} from "../support/suite/external";

/** For how long nothing may fire in a healthy cluster, in seconds. */
const quiet = 30;

let prometheus: Prometheus | undefined;
const started = (): Prometheus => {
  if (prometheus === undefined) throw new Error("Prometheus has not been started");
  return prometheus;
};

beforeAll(async () => {
  await external.ensureCluster(monitored);
  await healthy();
  // The metrics may still name a member that an earlier scenario has stopped.
  for (const host of controlPlanes)
    await external.outputOf(host, "systemctl start kubeadm-ha-write-metrics.service");
});
afterAll(() => prometheus?.stop());

/** The ports at which a host serves metrics without a password. */
function plainPorts(host: string): readonly number[] {
  if (balancers.includes(host)) return [9110, 8405];
  return [9110, etcdHosts.includes(host) ? 2381 : 10249];
}

/** The ports of all hosts that a host can read. */
async function readableFrom(reader: string): Promise<readonly string[]> {
  const urls = allHosts
    .filter((host) => host !== reader)
    .flatMap((host) =>
      plainPorts(host).map((port) => `http://${external.addressOf(host)}:${port}/metrics`),
    );
  const read = `for url in ${urls.join(" ")}; do curl -sfm 2 -o /dev/null $url && echo $url & done; wait`;
  const found = await external.outputOf(reader, read);
  return found.split("\n").filter((line) => line !== "");
}

describe("monitoring", () => {
  it("a scraper can read all metrics, and other hosts cannot", async () => {
    const others = allHosts.filter((host) => host !== "w1");
    expect(await readableFrom("w1")).toHaveLength(others.flatMap(plainPorts).length);
    expect(await readableFrom("lb1")).toEqual([]);
  });

  it("Prometheus reads every component, and no alert fires in a healthy cluster", async () => {
    prometheus = await startPrometheus(external);
    const running = prometheus;
    await eventually(60, async () => expect(await running.targetsDown()).toEqual([]));
    // Alerts wait for five seconds here, so those about missing metrics may have fired before the first scrape.
    await eventually(15, async () => expect(await running.firing()).toEqual([]));
    const end = Date.now() + quiet * 1000;
    while (Date.now() < end) {
      expect(await running.firing()).toEqual([]);
      await new Promise((resolve) => setTimeout(resolve, 5000));
    }
    expect(await running.targetsDown()).toEqual([]);
  });

  it("every panel of the dashboard has data", async () => {
    const text = readFileSync(path.join(started().folder, "dashboard.json"), "utf8");
    const { panels } = JSON.parse(text) as {
      readonly panels: readonly { title: string; targets: readonly [{ expr: string }] }[];
    };
    for (const { title, targets } of panels) {
      await eventually(90, async () => {
        expect([title, await started().query(targets[0].expr)]).toEqual([
          title,
          expect.arrayContaining([expect.anything()]),
        ]);
      });
    }
  });
});

/** Faults, each with the alerts that must fire, and no others. */
const faults: readonly {
  readonly name: string;
  readonly alerts: readonly string[];
  readonly begin: () => Promise<unknown>;
  readonly end: () => Promise<unknown>;
}[] = [
  serviceStopped("haproxy", ["lb2"], ["LoadBalancerDown"]),
  serviceStopped("keepalived", balancers, [
    "ApiUnavailable",
    "LoadBalancerDown",
    "VirtualIpMissing",
  ]),
  serviceStopped("etcd", ["etcd2"], ["EtcdMemberDown"]),
];

function serviceStopped(
  service: string,
  hosts: readonly string[],
  alerts: readonly string[],
): (typeof faults)[number] {
  const all = (action: string): Promise<unknown> =>
    Promise.all(hosts.map((host) => external.outputOf(host, `systemctl ${action} ${service}`)));
  return {
    name: `${service} does not run on ${hosts.join(" and ")}`,
    alerts,
    begin: () => all("stop"),
    end: () => all("start"),
  };
}

describe("alerts fire, and end", () => {
  it.each(faults)("$name: $alerts", async ({ alerts, begin, end }) => {
    const running = started();
    await begin();
    try {
      await eventually(150, async () => expect(await running.firing()).toEqual(alerts));
    } finally {
      await end();
    }
    await healthy();
    await eventually(150, async () => expect(await running.firing()).toEqual([]));
  });
});
