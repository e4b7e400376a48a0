# yaml-language-server: $schema=../../docs/stack-file.schema.json
# The lab's stack with external etcd and a virtual IP on two load balancers: `npm run lab -- up external`.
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
  ssh:
    { user: admin, privateKeyFile: .lab/external/id_ed25519, knownHosts: .lab/external/known_hosts }
  # The API's endpoint is the virtual IP, which keepalived assigns to one of the load balancers.
  loadBalancer:
    kind: haproxy
    virtualIp: 198.18.2.9
    hosts:
      - { name: lb1, address: 198.18.2.7, ssh: { host: 127.0.0.1, port: 2407 } }
      - { name: lb2, address: 198.18.2.8, ssh: { host: 127.0.0.1, port: 2408 } }
  etcd:
    topology: external
    hosts:
      - { name: etcd1, address: 198.18.2.31, ssh: { host: 127.0.0.1, port: 2431 } }
      - { name: etcd2, address: 198.18.2.32, ssh: { host: 127.0.0.1, port: 2432 } }
      - { name: etcd3, address: 198.18.2.33, ssh: { host: 127.0.0.1, port: 2433 } }
    # Lab only: its archives are built on this machine, so their checksums differ from upstream's.
    checksumsFile: .lab/mirror/etcd-SHA256SUMS
    # Lab only: the limit must not exceed that of the container.
    service: { LimitNOFILE: "20000" }
  controlPlanes:
    - { name: cp1, address: 198.18.2.11, ssh: { host: 127.0.0.1, port: 2411 } }
    - { name: cp2, address: 198.18.2.12, ssh: { host: 127.0.0.1, port: 2412 } }
  workers:
    - { name: w1, address: 198.18.2.21, ssh: { host: 127.0.0.1, port: 2421 } }
  # Packages, images and etcd come from the lab's mirror, as at a site without internet access.
  mirror:
    apt: { url: "http://198.18.255.2/apt", keyFile: .lab/mirror/apt-key.asc }
    images: http://198.18.255.2:5000
    files: http://198.18.255.2/files
# Belongs to the lab's passphrase (lab/pulumi.ts), which only protects temporary machines.
encryptionsalt: v1:oNtngf723hE=:v1:AR9f3FwIy3OBtM0Z:acoCHMm6+sa4wgz6qjLjE6eYv9Sn2w==
