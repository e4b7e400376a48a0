# yaml-language-server: $schema=../../docs/stack-file.schema.json
# The lab's stack with dual stack and flannel: `npm run lab -- up dual`.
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
  # Lab only: without CAP_SYS_RESOURCE no process in a container may lower an oom_score_adj.
  containerd: { settings: { restrict_oom_score_adj: true } }
  ssh: { user: admin, privateKeyFile: .lab/dual/id_ed25519, knownHosts: .lab/dual/known_hosts }
  network:
    cni: { plugin: flannel }
    ipv6: { podSubnet: "fd00:10:244::/56", serviceSubnet: "fd00:10:96::/112" }
  loadBalancer:
    kind: haproxy
    # Lab only: this host is also the IPv6 router.
    hosts:
      - { name: lb, address: 198.18.4.10, ssh: { host: 127.0.0.1, port: 2710 } }
  etcd: { topology: stacked }
  controlPlanes:
    - name: cp1
      address: 198.18.4.11
      ipv6Address: "fd00:198:18::4:11"
      ssh: { host: 127.0.0.1, port: 2711 }
  workers:
    - name: w1
      address: 198.18.4.21
      ipv6Address: "fd00:198:18::4:21"
      ssh: { host: 127.0.0.1, port: 2721 }
    - name: w2
      address: 198.18.4.22
      ipv6Address: "fd00:198:18::4:22"
      ssh: { host: 127.0.0.1, port: 2722 }
# Belongs to the lab's passphrase (lab/pulumi.ts), which only protects temporary machines.
encryptionsalt: v1:oNtngf723hE=:v1:AR9f3FwIy3OBtM0Z:acoCHMm6+sa4wgz6qjLjE6eYv9Sn2w==
