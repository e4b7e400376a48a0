import * as pulumi from "@pulumi/pulumi";

import { plan } from "../support/product";
import { late, onNewMachines, runProgram } from "../support/program";
import type { Registration } from "../support/registrations";
import { sshKey } from "../support/sshKey";
import { agent, dualStack, stackFile } from "../support/stackFile";

const unknown = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";
const own = (all: readonly Registration[]) => all.filter(({ type }) => !type.startsWith("test:"));
const urns = (all: readonly Registration[]) =>
  own(all)
    .map(({ urn }) => urn)
    .sort();
const named = (all: readonly Registration[], name: string) => all.find((one) => one.name === name)!;

/** A stack file's cluster in which everything comes from other resources that may. */
function allLate(file: any): any {
  const { loadBalancer, etcd } = file;
  return {
    ...file,
    ssh: { user: "admin" },
    sshPrivateKey: pulumi.secret(late("key", sshKey)),
    secretFiles: { token: late("token", "t0ps3cret") },
    backupCredentials: late("credentials", "RESTIC_PASSWORD=pa55w0rd"),
    backup: { repository: "rest:https://backups.example.com/prod" },
    monitoring: { scrapers: [late("prometheus", "192.168.1.40")] },
    loadBalancer: {
      ...loadBalancer,
      hosts: onNewMachines(loadBalancer.hosts),
      virtualIp: late("ip", loadBalancer.virtualIp),
    },
    ...(etcd && { etcd: { ...etcd, hosts: onNewMachines(etcd.hosts) } }),
    controlPlanes: onNewMachines(file.controlPlanes),
    workers: onNewMachines(file.workers),
  };
}

describe.each([
  ["stacked", stackFile({ balancers: 2, virtualIp: true, workers: 1 })],
  ["external", stackFile({ controlPlanes: 1, etcd: 3, balancers: 2, virtualIp: true, workers: 1 })],
])("with %s etcd on new machines", (_, file) => {
  let preview: readonly Registration[];
  let update: readonly Registration[];
  beforeAll(async () => {
    const then = (cluster: pulumi.Resource) =>
      new pulumi.CustomResource("test:index:App", "app", {}, { dependsOn: [cluster] });
    preview = await runProgram(() => allLate(file), { preview: true });
    update = await runProgram(() => allLate(file), { then });
  });

  it("the first preview has every resource of the update", () => {
    expect(urns(preview)).toEqual(urns(update));
    expect(urns(preview).length).toBeGreaterThan(80);
  });

  it("whatever the preview shows of an input is what the update has", () => {
    let compared = 0;
    for (const { urn, inputs } of own(preview)) {
      const later = update.find((one) => one.urn === urn)!.inputs;
      const known = Object.entries(inputs).filter(
        ([, value]) => !JSON.stringify(value).includes(unknown),
      );
      // The path of an uploaded file is a temporary one.
      const shown = Object.fromEntries(known.filter(([key]) => key !== "source"));
      expect([urn, later]).toEqual([urn, expect.objectContaining(shown)]);
      compared += known.length;
    }
    expect(compared).toBeGreaterThan(200);
  });

  it("each step depends directly on its own machine, and on no other", () => {
    for (const step of ["preflight", "teardown", "claim", "monitoring", "upload", "join"]) {
      const { dependencies } = named(update, `cluster-w1-${step}`);
      const machines = dependencies.flatMap((urn) => /::machine-(.*)/.exec(urn)?.[1] ?? []);
      expect([step, machines.sort()]).toEqual([step, ["w1-address", "w1-id", "w1-key"]]);
    }
  });

  it("dependsOn waits for the verification", () => {
    expect(named(update, "app").dependencies).toContain(named(update, "cluster-verify").urn);
  });

  it("no secret is in an input that is not secret", () => {
    const plain = own(update).flatMap(({ inputs, secretInputs }) =>
      Object.entries(inputs).filter(([key]) => !secretInputs.includes(key)),
    );
    expect(JSON.stringify(own(update))).toMatch(/t0ps3cret[^]*pa55w0rd|pa55w0rd[^]*t0ps3cret/);
    expect(JSON.stringify(plain)).not.toMatch(/t0ps3cret|pa55w0rd|PRIVATE KEY-----\\n/);
  });
});

it("a preview need not know a node's IPv6 address, and shows no placeholder for it", async () => {
  const file: any = dualStack(stackFile({ controlPlanes: 1, workers: 0 }, agent));
  const controlPlanes = () => [
    { ...file.controlPlanes[0], ipv6Address: late("v6", "2001:db8::1") },
  ];
  const preview = await runProgram(() => ({ ...file, controlPlanes: controlPlanes() }), {
    preview: true,
  });
  expect(JSON.stringify(named(preview, "cluster-init").inputs["stdin"])).toContain(unknown);
  expect(JSON.stringify(own(preview))).not.toContain("fdff:ffff");
});

it("arguments create exactly the resources of the same stack file", async () => {
  const file = stackFile({ workers: 1 }, agent);
  const summary = (all: readonly Registration[]) =>
    Object.fromEntries(
      all.map(({ urn, inputs, options, dependencies }) => [
        urn,
        [inputs, options, [...dependencies].sort()],
      ]),
    );
  expect(summary(await runProgram(() => file))).toEqual(summary((await plan(file)).resources));
});

it("a machine's id makes all its steps run again, but is not in its identity", async () => {
  const file: any = stackFile({ controlPlanes: 1, workers: 1 }, agent);
  const without = await runProgram(() => file);
  const withId = await runProgram(() => ({
    ...file,
    workers: [{ ...file.workers[0], machineId: "i-1" }],
  }));
  const differs = ({ name, type, inputs }: Registration) =>
    type.startsWith("command:") &&
    JSON.stringify(inputs) !== JSON.stringify(named(without, name).inputs);
  const ofWorker = withId.filter(
    ({ name, type }) => type.startsWith("command:") && name.startsWith("cluster-w1-"),
  );
  expect(withId.filter(differs)).toEqual(ofWorker);
});

it("placeholders for addresses avoid the cluster's subnets", async () => {
  const file: any = stackFile(
    { workers: 0 },
    { ...agent, network: { podSubnet: "198.18.0.0/15" } },
  );
  const args = () => ({ ...file, controlPlanes: onNewMachines(file.controlPlanes) });
  expect(urns(await runProgram(args, { preview: true })).length).toBeGreaterThan(50);
});
