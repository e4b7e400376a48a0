import * as pulumi from "@pulumi/pulumi";

import { clusterProvider } from "../../library/plugin/provider";

jest.unmock("../../components/engine/isMocked");

const provider = clusterProvider();
const type = "kubeadm-ha:index:HighlyAvailableCluster";
const schema = JSON.parse(provider.schema!);
const resource = schema.resources[type];
const propertiesOf = (name: string) => schema.types[`kubeadm-ha:index:${name}`].properties;

it("the plugin keeps the version that programs and generated SDKs name", () => {
  expect([provider.version, schema.version]).toEqual(["0.1.0", "0.1.0"]);
});

it("the schema has every type that it refers to", () => {
  const referred = [...provider.schema!.matchAll(/"#\/types\/([^"]+)"/g)].map(([, name]) => name);
  expect([...new Set(referred)].sort()).toEqual(Object.keys(schema.types).sort());
});

it("the schema marks the secrets, and as plain what a preview must know", () => {
  const keysWith = (properties: any, wanted: (property: any) => boolean) =>
    Object.keys(properties).filter((key) => wanted(properties[key]));
  const secrets = [
    "sshPrivateKey",
    "backupCredentials",
    "secretFiles",
    "registryPasswords",
    "chartSecrets",
    "pki",
  ];
  expect(keysWith(resource.inputProperties, ({ secret }) => secret)).toEqual(secrets);
  expect(keysWith(resource.properties, ({ secret }) => secret)).toEqual([
    "kubeconfig",
    "monitoring",
  ]);
  expect(keysWith(resource.inputProperties, ({ plain }) => !plain)).toEqual([
    "endpoint",
    ...secrets,
  ]);
  expect(keysWith(propertiesOf("Worker"), ({ plain }) => !plain)).toEqual([
    "address",
    "machineId",
    "ipv6Address",
  ]);
});

it("a cluster has the outputs of the schema", async () => {
  await pulumi.runtime.setMocks({
    newResource: ({ name, inputs }) => ({ id: name, state: inputs }),
    call: () => ({}),
  });
  const inputs = {
    kubernetes: { version: "1.37.2" },
    ssh: { user: "root", trustOnFirstUse: true },
    sshPrivateKey: pulumi.secret("a mocked key"),
    loadBalancer: { kind: "existing", endpoint: pulumi.output("api.example.com") },
    controlPlanes: [{ name: "cp1", address: "10.0.0.11" }],
  };
  const { state } = await provider.construct!("prod", type, inputs, {});
  expect(Object.keys(state).sort()).toEqual(Object.keys(resource.properties).sort());
  const endpoint = await new Promise((resolve) => state["endpoint"].apply(resolve));
  expect(endpoint).toBe("https://api.example.com:6443");
  await pulumi.runtime.disconnect();
}, 60_000);

it("another type is refused", async () => {
  await expect(provider.construct!("prod", "kubeadm-ha:index:Hosts", {}, {})).rejects.toThrow(
    `only ${type}`,
  );
});
