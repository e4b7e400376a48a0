# yaml-language-server: $schema=docs/stack-file.schema.json
# The lab's default stack: `npm run lab` creates these hosts on this machine, with a cluster. Stack
# files for your own hosts are in examples/.
config:
  kubernetes:
    # The lab downloads this release. It would have to compile a newer one (docs/develop/lab.md#versions).
    version: 1.34.3
    # Lab only: before 1.37, kube-proxy raises a limit that a container may not change.
    kubeProxy: { conntrack: { maxPerCore: 0 } }
    # Lab only: some machines of the lab use cgroup v1.
    ignorePreflightErrors: [SystemVerification]
    # Lab only: all hosts share this machine's disk, which may be nearly full.
    kubelet:
      failCgroupV1: false
      evictionHard: { nodefs.available: 1Gi }
      imageGCHighThresholdPercent: 100
  # The lab would have to compile Cilium, the default.
  network: { cni: { plugin: flannel } }
  # Lab only: without CAP_SYS_RESOURCE no process in a container may lower an oom_score_adj.
  containerd: { settings: { restrict_oom_score_adj: true } }
  ssh: { user: admin, privateKeyFile: .lab/dev/id_ed25519, knownHosts: .lab/dev/known_hosts }
  loadBalancer:
    kind: haproxy
    hosts:
      - { name: lb, address: 198.18.0.10, ssh: { host: 127.0.0.1, port: 2210 } }
  etcd: { topology: stacked }
  controlPlanes:
    - { name: cp1, address: 198.18.0.11, ssh: { host: 127.0.0.1, port: 2211 } }
    - { name: cp2, address: 198.18.0.12, ssh: { host: 127.0.0.1, port: 2212 } }
    - { name: cp3, address: 198.18.0.13, ssh: { host: 127.0.0.1, port: 2213 } }
  workers:
    - { name: w1, address: 198.18.0.21, ssh: { host: 127.0.0.1, port: 2221 } }
    - { name: w2, address: 198.18.0.22, ssh: { host: 127.0.0.1, port: 2222 } }
# Belongs to the lab's passphrase (lab/pulumi.ts), which only protects temporary machines.
encryptionsalt: v1:oNtngf723hE=:v1:AR9f3FwIy3OBtM0Z:acoCHMm6+sa4wgz6qjLjE6eYv9Sn2w==
