# A cluster on three machines, as a program in Pulumi YAML.
#
#   pulumi config set --secret sshPrivateKey < ~/.ssh/cluster_ed25519
#   pulumi config set --secret resticEnvironment < backup.env
#
# That key goes into Pulumi's state, so do not use a personal one. docs/start/production.md describes backup.env, and
# ../production/index.ts also has the choices that `kubeadm-ha init` makes.
name: cluster
runtime: yaml
requiredPulumiVersion: ">=3.259.0"

# `npm install` of the package puts the plugin there.
plugins:
  providers:
    - { name: kubeadm-ha, path: node_modules/.bin }

config:
  sshPrivateKey: { type: string, secret: true }
  resticEnvironment: { type: string, secret: true }

resources:
  cluster:
    type: kubeadm-ha:HighlyAvailableCluster
    properties:
      protect: true
      profile: hardened
      backup: { repository: "s3:https://s3.example.com/prod-etcd" }
      backupCredentials: ${resticEnvironment}
      # The address of your Prometheus.
      monitoring: { scrapers: [192.168.1.40] }
      kubernetes: { version: 1.36.8 }
      ssh: { user: admin, trustOnFirstUse: true }
      sshPrivateKey: ${sshPrivateKey}
      loadBalancer: { kind: haproxy, onControlPlanes: true, port: 8443, virtualIp: 192.168.1.9 }
      # For a machine that this program creates, write `address: ${server.ipv4Address}` and `machineId: ${server.id}`.
      controlPlanes:
        - { name: node1, address: 192.168.1.11, schedulable: true }
        - { name: node2, address: 192.168.1.12, schedulable: true }
        - { name: node3, address: 192.168.1.13, schedulable: true }

outputs:
  endpoint: ${cluster.endpoint}
  kubeconfig: ${cluster.kubeconfig}
  health: ${cluster.health}
