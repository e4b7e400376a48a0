// Five virtual machines on three nodes of Proxmox VE. HAProxy and a virtual IP run on the control plane nodes.
//
// The storage `local` must allow the content type `import`.
//
//   pulumi config set endpoint https://pve1.example.com:8006
//   pulumi config set --secret apiToken
//   pulumi config set --secret resticEnvironment < backup.env
//
// docs/start/production.md describes backup.env, the alerts, and what is left to you.
import * as proxmox from "@muhlba91/pulumi-proxmoxve";
import * as pulumi from "@pulumi/pulumi";
import * as tls from "@pulumi/tls";
import { HighlyAvailableCluster } from "kubeadm-ha";

const user = "debian";
const gateway = "192.168.1.1";

const config = new pulumi.Config();
const provider = new proxmox.Provider("proxmox", {
  endpoint: config.require("endpoint"),
  apiToken: config.requireSecret("apiToken"),
});

const key = new tls.PrivateKey("ssh", { algorithm: "ED25519" });

/** Downloads Debian's image to a node of Proxmox. */
function imageOn(nodeName: string): proxmox.download.File {
  return new proxmox.download.File(
    nodeName,
    {
      nodeName,
      datastoreId: "local",
      contentType: "import",
      url: "https://cloud.debian.org/images/cloud/trixie/latest/debian-13-genericcloud-amd64.qcow2",
      fileName: `${pulumi.getStack()}-debian-13.qcow2`,
      overwrite: false,
    },
    { provider },
  );
}

const images = { pve1: imageOn("pve1"), pve2: imageOn("pve2"), pve3: imageOn("pve3") };

/** Creates a virtual machine, and returns its entry for the cluster. */
function machine(name: string, address: string, nodeName: keyof typeof images) {
  const vm = new proxmox.VmLegacy(
    name,
    {
      name,
      nodeName,
      cpu: { cores: 2, type: "host" },
      memory: { dedicated: 4096 },
      disks: [
        { interface: "scsi0", datastoreId: "local-lvm", size: 40, importFrom: images[nodeName].id },
      ],
      networkDevices: [{ bridge: "vmbr0" }],
      // Debian's image expects a serial console.
      serialDevices: [{}],
      initialization: {
        ipConfigs: [{ ipv4: { address: `${address}/24`, gateway } }],
        userAccount: { username: user, keys: [key.publicKeyOpenssh.apply((text) => text.trim())] },
      },
      // Otherwise more memory would restart all machines at once. Use `kubeadm-ha maintenance` for that.
      rebootAfterUpdate: false,
      stopOnDestroy: true,
    },
    {
      provider,
      // The old machine must be gone before the new one takes its address and its place in the cluster.
      deleteBeforeReplace: true,
      // A change of these would reach all machines at once. Use `pulumi up --replace URN` for one after the other.
      ignoreChanges: ["disks[0].importFrom", "initialization.userAccount"],
    },
  );
  // Proxmox may give a new machine the id of the deleted one, but not its MAC address.
  return { name, address, zone: nodeName, machineId: vm.networkDevices[0].macAddress };
}

const cluster = new HighlyAvailableCluster("cluster", {
  // To delete the cluster, first remove this line, and run `pulumi up`.
  protect: true,
  profile: "hardened",
  backup: { repository: "s3:https://s3.example.com/prod-etcd" },
  backupCredentials: config.requireSecret("resticEnvironment"),
  // The address of your Prometheus.
  monitoring: { scrapers: ["192.168.1.40"] },
  failover: "fast",
  // Debian's own containerd cannot run Kubernetes 1.39.
  containerd: { package: "containerd.io" },
  kubernetes: { version: "1.36.8" },
  ssh: { user, trustOnFirstUse: true },
  sshPrivateKey: key.privateKeyOpenssh,
  loadBalancer: { kind: "haproxy", onControlPlanes: true, port: 8443, virtualIp: "192.168.1.9" },
  controlPlanes: [
    machine("cp1", "192.168.1.11", "pve1"),
    machine("cp2", "192.168.1.12", "pve2"),
    machine("cp3", "192.168.1.13", "pve3"),
  ],
  workers: [machine("w1", "192.168.1.21", "pve1"), machine("w2", "192.168.1.22", "pve2")],
});

export const { endpoint, kubeconfig } = cluster;
