import * as pulumi from "@pulumi/pulumi";

import type { SpecInput } from "../../config/schema/spec";
import { plan, valueOf, type Plan } from "../support/product";
import { agent, hostKey, hosts, stackFile } from "../support/stackFile";

const login = (last: number) => `admin@192.168.1.${last}:22`;

beforeAll(() => {
  // One host is in maintenance, which every run warns of.
  jest.spyOn(pulumi.log, "warn").mockResolvedValue();
});

describe("the stack's outputs", () => {
  let product: Plan;
  beforeAll(async () => {
    product = await plan(stackFile({}, agent));
  });

  it("have the API's endpoint", () => {
    expect(product.outputs.endpoint).toBe("https://192.168.1.11:6443");
  });

  it("have a kubeconfig with the load balancer as its server", async () => {
    const kubeconfig = await valueOf(product.outputs.kubeconfig);
    expect(kubeconfig).toContain("server: https://192.168.1.11:6443");
    expect(kubeconfig).toContain("current-context: kubernetes-admin@test");
  });

  it("have the nodes, control planes first", async () => {
    expect(await valueOf(product.outputs.nodes)).toEqual([
      { name: "cp1", address: "192.168.1.21" },
      { name: "cp2", address: "192.168.1.22" },
      { name: "cp3", address: "192.168.1.23" },
      { name: "w1", address: "192.168.1.101" },
      { name: "w2", address: "192.168.1.102" },
    ]);
  });

  it("have no undefined one, of which Pulumi would warn in every run", () => {
    expect(Object.values(product.outputs)).not.toContain(undefined);
  });

  it("have the result of the last verification", async () => {
    await expect(valueOf(product.outputs.health)).resolves.toEqual({
      nodes: 5,
      controlPlanes: 3,
      etcdMembers: 3,
      podNetwork: true,
      verifiedAt: "2026-12-17T08:00:00Z",
      unavailable: [],
    });
  });
});

describe("the inventory", () => {
  it("has the hosts with their roles and logins, the virtual IP and the versions", async () => {
    const [first, second] = hosts("w", 2, 100);
    const workers: SpecInput["workers"] = [
      { ...first, name: "w1", address: "192.168.1.101", maintenance: true },
      {
        ...second,
        name: "w2",
        address: "192.168.1.102",
        ssh: { host: "10.9.0.2", user: "debian", hostKey: hostKey("w2") },
      },
    ];
    const shape = { controlPlanes: 1, balancers: 2, virtualIp: true, etcd: 3 };
    const { outputs } = await plan(stackFile(shape, { ...agent, name: "prod", workers }));
    const host = (name: string, role: string, last: number) => ({
      name,
      role,
      address: `192.168.1.${last}`,
      ssh: login(last),
    });
    expect(await valueOf(outputs.inventory)).toEqual({
      name: "prod",
      kubernetesVersion: "1.37.2",
      etcdVersion: expect.stringMatching(/^3\.\d+\.\d+$/) as string,
      endpoint: "192.168.1.9:6443",
      virtualIp: "192.168.1.9",
      hosts: [
        host("lb1", "load-balancer", 11),
        host("lb2", "load-balancer", 12),
        host("etcd1", "etcd", 31),
        host("etcd2", "etcd", 32),
        host("etcd3", "etcd", 33),
        host("cp1", "control-plane", 21),
        { ...host("w1", "worker", 101), maintenance: true },
        { ...host("w2", "worker", 102), ssh: "debian@10.9.0.2:22" },
      ],
    });
  });

  it("has the jump host, and nothing that a stack with stacked etcd and an existing load balancer does not have", async () => {
    const { outputs } = await plan(
      stackFile(
        { controlPlanes: 1, workers: 0 },
        {
          loadBalancer: { kind: "existing", endpoint: "api.example.com" },
          ssh: {
            ...agent.ssh,
            checkHostKeys: false,
            bastion: { host: "jump.example.com", user: "jumper" },
          },
        },
      ),
    );
    expect(await valueOf(outputs.inventory)).toEqual({
      name: "test",
      kubernetesVersion: "1.37.2",
      endpoint: "api.example.com:6443",
      bastion: "jumper@jump.example.com:22",
      hosts: [
        {
          name: "cp1",
          role: "control-plane",
          address: "192.168.1.21",
          ssh: login(21),
        },
      ],
    });
  });

  it("is plain data without secrets: other programs can read it", async () => {
    const { outputs } = await plan(stackFile({ etcd: 3 }, agent));
    const inventory = await valueOf(outputs.inventory);
    expect(JSON.parse(JSON.stringify(inventory))).toEqual(inventory);
    expect(JSON.stringify(inventory)).not.toMatch(/PRIVATE KEY|ssh-ed25519/);
  });
});
