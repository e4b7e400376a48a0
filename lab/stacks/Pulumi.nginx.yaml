# yaml-language-server: $schema=../../docs/stack-file.schema.json
# The lab's stack with nginx in front of three stacked control planes: `npm run lab -- up nginx`.
config:
  kubernetes:
    version: 1.37.2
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
  ssh: { user: admin, privateKeyFile: .lab/nginx/id_ed25519, knownHosts: .lab/nginx/known_hosts }
  loadBalancer:
    kind: nginx
    hosts:
      - { name: lb, address: 198.18.3.10, ssh: { host: 127.0.0.1, port: 2510 } }
  etcd: { topology: stacked }
  controlPlanes:
    - { name: cp1, address: 198.18.3.11, ssh: { host: 127.0.0.1, port: 2511 } }
    - { name: cp2, address: 198.18.3.12, ssh: { host: 127.0.0.1, port: 2512 } }
    - { name: cp3, address: 198.18.3.13, ssh: { host: 127.0.0.1, port: 2513 } }
  workers:
    - { name: w1, address: 198.18.3.21, ssh: { host: 127.0.0.1, port: 2521 } }
# Belongs to the lab's passphrase (lab/pulumi.ts), which only protects temporary machines.
encryptionsalt: v1:oNtngf723hE=:v1:AR9f3FwIy3OBtM0Z:acoCHMm6+sa4wgz6qjLjE6eYv9Sn2w==
