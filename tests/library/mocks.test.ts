// A user's test: Pulumi's mocks as its documentation shows them, without this project's additions.
import * as pulumi from "@pulumi/pulumi";

import { HighlyAvailableCluster } from "../../library";

jest.unmock("../../components/engine/isMocked");
jest.setTimeout(60_000);

const valueOf = <T>(output: pulumi.Output<T>) => new Promise<T>((resolve) => output.apply(resolve));

it.each([
  ["return the inputs", ({ inputs }: pulumi.runtime.MockResourceArgs) => inputs, false],
  ["return nothing", () => ({}), false],
  ["return nothing, and with ssh.agent where no agent runs", () => ({}), true],
])("works with mocks that %s", async (_, stateOf, agent) => {
  delete process.env["SSH_AUTH_SOCK"];
  const names: string[] = [];
  await pulumi.runtime.setMocks({
    newResource: (args) => (names.push(args.name), { id: `${args.name}_id`, state: stateOf(args) }),
    call: ({ token }) => {
      throw new Error(`unexpected call of ${token}`);
    },
  });
  const hosts = (role: string, first: number) =>
    [0, 1, 2].map((i) => ({
      name: `${role}${i + 1}`,
      address: pulumi.output(`10.0.0.${first + i}`),
    }));
  const cluster = new HighlyAvailableCluster("prod", {
    kubernetes: { version: "1.37.2" },
    ssh: { user: "root", trustOnFirstUse: true, agent },
    ...(!agent && { sshPrivateKey: "a mocked key" }),
    pki: { "ca.crt": "a mocked certificate", "ca.key": "a mocked key" },
    loadBalancer: { kind: "haproxy", hosts: hosts("lb", 1), virtualIp: "10.0.0.9" },
    etcd: {
      topology: "external",
      hosts: hosts("etcd", 31),
      checksumsFile: "tests/support/etcd-SHA256SUMS",
    },
    monitoring: { scrapers: ["10.0.0.40"] },
    controlPlanes: hosts("cp", 11),
    workers: hosts("w", 21),
  });
  expect(await valueOf(cluster.endpoint)).toBe("https://10.0.0.9:6443");
  expect(await valueOf(cluster.nodes)).toContainEqual({ name: "w3", address: "10.0.0.23" });
  expect(await valueOf(cluster.kubeconfig)).toContain("server: https://10.0.0.9:6443");
  expect(await valueOf(cluster.health)).toMatchObject({ nodes: 0 });
  await pulumi.runtime.disconnect();
  expect(names).toEqual(expect.arrayContaining(["prod-verify", "prod-backups-check"]));
});
