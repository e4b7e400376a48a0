// A cluster for production on three existing machines, each with 4 CPUs and 8 GB. It has what `kubeadm-ha init --production` would write
// for them, and off-site backups and monitoring. docs/start/production.md describes backup.env, the alerts, and what is left to you.
//
// Your SSH agent must have the login's key.
//
//   pulumi config set --secret resticEnvironment < backup.env
import * as pulumi from "@pulumi/pulumi";
import { HighlyAvailableCluster } from "kubeadm-ha";

/** A control plane node that runs your pods too. Its host key is in /etc/ssh/ssh_host_ed25519_key.pub. */
function machine(name: string, address: string, hostKey: string) {
  return { name, address, schedulable: true, ssh: { hostKey: `ssh-ed25519 ${hostKey}` } };
}

/** A patch that gives a pod of the control plane its share of a machine on which your pods run too. */
function requests(name: string, memory: string) {
  return { spec: { containers: [{ name, resources: { requests: { cpu: "500m", memory } } }] } };
}

const cluster = new HighlyAvailableCluster("cluster", {
  // Without it, a program that no longer creates the component erases all hosts.
  protect: true,
  // The CIS benchmark. Pods must not run as root.
  profile: "hardened",
  // A dead machine's pods are replaced sooner.
  failover: "fast",
  kubernetes: {
    version: "1.36.8",
    kubelet: {
      systemReserved: { memory: "640Mi" },
      shutdownGracePeriod: "30s",
      shutdownGracePeriodCriticalPods: "10s",
    },
    patches: {
      "kube-apiserver": requests("kube-apiserver", "832Mi"),
      etcd: requests("etcd", "384Mi"),
    },
  },
  // Debian's own containerd cannot run Kubernetes 1.39.
  containerd: { package: "containerd.io" },
  // With the agent, your key stays out of Pulumi's state.
  ssh: { user: "admin", agent: true },
  loadBalancer: { kind: "haproxy", onControlPlanes: true, port: 8443, virtualIp: "192.168.1.9" },
  controlPlanes: [
    // Replace these host keys with those of your machines.
    machine(
      "cp1",
      "192.168.1.11",
      "AAAAC3NzaC1lZDI1NTE5AAAAIEXAMPLEonlyNOTaREALkeyEXAMPLEonlyNOTaREAcp1",
    ),
    machine(
      "cp2",
      "192.168.1.12",
      "AAAAC3NzaC1lZDI1NTE5AAAAIEXAMPLEonlyNOTaREALkeyEXAMPLEonlyNOTaREAcp2",
    ),
    machine(
      "cp3",
      "192.168.1.13",
      "AAAAC3NzaC1lZDI1NTE5AAAAIEXAMPLEonlyNOTaREALkeyEXAMPLEonlyNOTaREAcp3",
    ),
  ],
  workers: [],
  // It gets every snapshot of etcd, and Pulumi's state after each change.
  backup: { repository: "s3:https://s3.example.com/prod-etcd" },
  backupCredentials: new pulumi.Config().requireSecret("resticEnvironment"),
  // Your Prometheus. `kubeadm-ha monitoring` writes its scrape configuration and the alerts.
  monitoring: { scrapers: ["192.168.1.40"] },
  metricsServer: true,
  ingress: { enabled: true },
  localStorage: { enabled: true },
});

export const { endpoint, kubeconfig } = cluster;
