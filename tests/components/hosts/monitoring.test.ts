import * as pulumi from "@pulumi/pulumi";

import { plan, standardInput, type Plan } from "../../support/product";
import { agent, hosts, stackFile } from "../../support/stackFile";

const shape = { balancers: 2, virtualIp: true, etcd: 3 } as const;
const monitoring = { scrapers: ["10.1.2.3"] };
const stepsOf = ({ commands }: Plan): string[] =>
  [...commands.keys()].filter((name) => name.endsWith("-monitoring"));

it("without the setting, no host serves its metrics to others", async () => {
  const { commands, outputs } = await plan(stackFile(shape, agent));
  for (const [name, command] of commands) {
    const text = JSON.stringify(standardInput(command).parameters);
    expect([name, /0\.0\.0\.0|node-exporter/.exec(text)]).toEqual([name, null]);
  }
  expect(outputs.monitoring).toBeUndefined();
});

describe("with the setting", () => {
  let monitored: Plan;
  beforeAll(async () => {
    monitored = await plan(stackFile(shape, { ...agent, monitoring }));
  });

  it("each host protects its metrics after its preparation, and before it joins", () => {
    expect(stepsOf(monitored)).toHaveLength(2 + 3 + 3 + 2);
    for (const name of stepsOf(monitored)) {
      const host = name.replace("-monitoring", "");
      expect(monitored.waitsFor(`${host}-firewall`)).toContain(`${host}-prepare`);
      expect(monitored.edges(name)).toContain(`${host}-firewall`);
    }
    expect(monitored.edges("w1-certificates")).toContain("w1-monitoring");
  });

  it("only the cluster's pods and the scrapers can read them", () => {
    const { parameters } = standardInput(monitored.command("etcd1-monitoring"));
    expect(parameters["METRICS_RULES"]).toContain("{ 10.244.0.0/16, 10.1.2.3 }");
  });
});

it("a host in maintenance keeps what it has", async () => {
  jest.spyOn(pulumi.log, "warn").mockResolvedValue();
  const workers = hosts("w", 2, 100).map((one, i) => ({ ...one, maintenance: i === 0 }));
  const planned = await plan(stackFile(shape, { ...agent, workers, monitoring }));
  expect(stepsOf(planned)).toContain("w2-monitoring");
  expect(stepsOf(planned)).not.toContain("w1-monitoring");
});
