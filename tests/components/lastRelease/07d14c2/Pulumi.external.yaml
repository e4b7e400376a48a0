# yaml-language-server: $schema=docs/stack-file.schema.json
# The lab's stack with etcd on hosts of its own, and a virtual IP on two balancers: `npm run lab -- up external`. For hosts of
# your own, copy this file to Pulumi.<stack>.yaml, put your hosts into it, and leave out what is marked "lab only".
config:
  kubeadm-ha:kubernetes:
    version: 1.37.2
    # Lab only: the machines that the lab is made for still use cgroup v1.
    ignorePreflightErrors: [SystemVerification]
    kubelet: { failCgroupV1: false }
  # Lab only: containers lack CAP_SYS_RESOURCE, so nobody in them may lower an oom_score_adj.
  kubeadm-ha:containerd: { settings: { restrict_oom_score_adj: true } }
  kubeadm-ha:ssh:
    { user: admin, privateKeyFile: .lab/external/id_ed25519, knownHosts: .lab/external/known_hosts }
  # The API's endpoint is the virtual IP: keepalived has it on one of the balancers.
  kubeadm-ha:loadBalancer:
    kind: haproxy
    virtualIp: 198.18.2.9
    hosts:
      - { name: lb1, address: 198.18.2.7, ssh: { host: 127.0.0.1, port: 2407 } }
      - { name: lb2, address: 198.18.2.8, ssh: { host: 127.0.0.1, port: 2408 } }
  kubeadm-ha:etcd:
    topology: external
    hosts:
      - { name: etcd1, address: 198.18.2.31, ssh: { host: 127.0.0.1, port: 2431 } }
      - { name: etcd2, address: 198.18.2.32, ssh: { host: 127.0.0.1, port: 2432 } }
      - { name: etcd3, address: 198.18.2.33, ssh: { host: 127.0.0.1, port: 2433 } }
    # Lab only: its archives are built here, so their checksums are not upstream's.
    checksumsFile: .lab/mirror/etcd-SHA256SUMS
    # Lab only: no unit may have more than its container.
    service: { LimitNOFILE: "20000" }
  kubeadm-ha:controlPlanes:
    - { name: cp1, address: 198.18.2.11, ssh: { host: 127.0.0.1, port: 2411 } }
    - { name: cp2, address: 198.18.2.12, ssh: { host: 127.0.0.1, port: 2412 } }
  kubeadm-ha:workers:
    - { name: w1, address: 198.18.2.21, ssh: { host: 127.0.0.1, port: 2421 } }
  # Where packages, images and etcd come from: the lab's mirror, as at a site without internet access.
  kubeadm-ha:mirror:
    apt: { url: "http://198.18.255.2/apt", keyFile: .lab/mirror/apt-key.asc }
    images: http://198.18.255.2:5000
    files: http://198.18.255.2/files
# Fits the passphrase of the lab (lab/pulumi.ts), which protects throw-away machines only. Hosts of your own: a passphrase
# of your own, and no salt here; `pulumi stack init` writes one.
encryptionsalt: v1:oNtngf723hE=:v1:AR9f3FwIy3OBtM0Z:acoCHMm6+sa4wgz6qjLjE6eYv9Sn2w==
