// Five servers of Hetzner Cloud in a private network, and the cloud's load balancer in front of the control plane nodes.
//
//   pulumi config set --secret hcloud:token
//   pulumi config set sshFrom 203.0.113.7/32
//   pulumi config set --secret resticEnvironment < backup.env
//
// docs/start/production.md describes backup.env, the alerts, and what is left to you.
import * as hcloud from "@pulumi/hcloud";
import * as pulumi from "@pulumi/pulumi";
import * as tls from "@pulumi/tls";
import { HighlyAvailableCluster } from "kubeadm-ha";

const config = new pulumi.Config();
/** The addresses that may use SSH. Pulumi's machine must be among them. */
const sshFrom = config.require("sshFrom");
const location = "fsn1";
const controlPlaneLabel = `${pulumi.getStack()}-control-plane`;

const key = new tls.PrivateKey("ssh", { algorithm: "ED25519" });
const sshKey = new hcloud.SshKey("ssh", { publicKey: key.publicKeyOpenssh });

const network = new hcloud.Network("nodes", { ipRange: "10.0.0.0/16" });
const subnet = new hcloud.NetworkSubnet("nodes", {
  networkId: network.id.apply(Number),
  type: "cloud",
  networkZone: "eu-central",
  ipRange: "10.0.1.0/24",
});

// It only filters the public interfaces. The nodes and the load balancer use the private network.
const firewall = new hcloud.Firewall("nodes", {
  rules: [{ direction: "in", protocol: "tcp", port: "22", sourceIps: [sshFrom] }],
});

// No two servers share a physical host.
const spread = new hcloud.PlacementGroup("nodes", { type: "spread" });

/** Creates a server, and returns its entry for the cluster. A new type restarts the server, so change one at a time. */
function machine(name: string, address: string, serverType: string, role = "worker") {
  const server = new hcloud.Server(
    name,
    {
      serverType,
      location,
      image: "debian-13",
      sshKeys: [sshKey.id],
      labels: { role },
      networks: [{ subnetId: subnet.id, ip: address, aliasIps: [] }],
      firewallIds: [firewall.id.apply(Number)],
      placementGroupId: spread.id.apply(Number),
    },
    {
      // The old server must be gone before the new one takes its address and its place in the cluster.
      deleteBeforeReplace: true,
      // A change of these would replace all servers at once. Use `pulumi up --replace URN` for one after the other.
      ignoreChanges: ["image", "userData", "sshKeys"],
    },
  );
  return { name, address, ssh: { host: server.ipv4Address }, machineId: server.id };
}

// Its public address is open to the internet, and the API servers check who connects.
const balancer = new hcloud.LoadBalancer("api", { loadBalancerType: "lb11", location });
const attached = new hcloud.LoadBalancerNetwork("api", {
  loadBalancerId: balancer.id.apply(Number),
  subnetId: subnet.id,
  ip: "10.0.1.9",
});
const service = new hcloud.LoadBalancerService("api", {
  loadBalancerId: balancer.id,
  protocol: "tcp",
  listenPort: 6443,
  destinationPort: 6443,
  healthCheck: {
    protocol: "http",
    port: 6443,
    http: { tls: true, path: "/readyz", statusCodes: ["200"] },
    interval: 5,
    timeout: 3,
    retries: 2,
  },
});
const target = new hcloud.LoadBalancerTarget(
  "api",
  {
    loadBalancerId: balancer.id.apply(Number),
    type: "label_selector",
    labelSelector: `role=${controlPlaneLabel}`,
    usePrivateIp: true,
  },
  { dependsOn: attached },
);

const cluster = new HighlyAvailableCluster(
  "cluster",
  {
    // To delete the cluster, first remove this line, and run `pulumi up`.
    protect: true,
    profile: "hardened",
    backup: { repository: "s3:https://s3.example.com/prod-etcd" },
    backupCredentials: config.requireSecret("resticEnvironment"),
    // The address of your Prometheus.
    monitoring: { scrapers: ["10.0.1.40"] },
    failover: "fast",
    // Debian's own containerd cannot run Kubernetes 1.39.
    containerd: { package: "containerd.io" },
    kubernetes: { version: "1.36.8" },
    ssh: { user: "root", trustOnFirstUse: true },
    sshPrivateKey: key.privateKeyOpenssh,
    loadBalancer: { kind: "existing", endpoint: balancer.ipv4 },
    controlPlanes: [
      machine("cp1", "10.0.1.11", "cx23", controlPlaneLabel),
      machine("cp2", "10.0.1.12", "cx23", controlPlaneLabel),
      machine("cp3", "10.0.1.13", "cx23", controlPlaneLabel),
    ],
    workers: [machine("w1", "10.0.1.21", "cx23"), machine("w2", "10.0.1.22", "cx23")],
  },
  // The load balancer has its address before it forwards anything.
  { dependsOn: [service, target] },
);

export const { endpoint, kubeconfig } = cluster;
