// Runs a compiled example on Pulumi's mocks, which reach no provider, and prints the types and names of its resources as JSON.
import { createRequire } from "node:module";

const require = createRequire(import.meta.url);
const pulumi = require("@pulumi/pulumi");

const resources = [];

/** What the providers would add to a resource's inputs, as far as the examples use it. */
function outputsOf(type, number) {
  const outputs = {
    "hcloud:index/server:Server": { ipv4Address: `203.0.113.${number}` },
    "hcloud:index/loadBalancer:LoadBalancer": { ipv4: "198.51.100.9" },
    "proxmoxve:index/vmLegacy:VmLegacy": { networkDevices: [{ macAddress: `02:00:${number}` }] },
    "tls:index/privateKey:PrivateKey": { privateKeyOpenssh: "key", publicKeyOpenssh: "key\n" },
    "pulumi:pulumi:StackReference": { outputs: { kubeconfig: "kubeconfig" } },
  };
  return outputs[type];
}

pulumi.runtime.setAllConfig({
  "project:sshFrom": "203.0.113.250/32",
  "project:endpoint": "https://pve.invalid",
  "project:apiToken": "token",
  "project:resticEnvironment": "RESTIC_PASSWORD=password",
  "project:clusterStack": "organization/hetzner/prod",
});
await pulumi.runtime.setMocks({
  newResource({ type, name, inputs }) {
    const number = resources.push(`${type} ${name}`);
    return { id: String(number), state: { ...inputs, ...outputsOf(type, number) } };
  },
  call: ({ inputs }) => inputs,
});
require(process.argv[2]);
process.on("exit", () => console.log(JSON.stringify(resources)));
