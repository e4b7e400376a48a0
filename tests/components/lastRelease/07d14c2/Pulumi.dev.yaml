# yaml-language-server: $schema=docs/stack-file.schema.json
# The lab's stack: `npm run lab` makes these hosts on this machine and a cluster on them. For hosts of your own, copy
# this file to Pulumi.<stack>.yaml, put your hosts into it, and leave out what is marked "lab only".
config:
  kubeadm-ha:kubernetes:
    version: 1.37.2
    # Lab only: the machines that the lab is made for still use cgroup v1.
    ignorePreflightErrors: [SystemVerification]
    kubelet: { failCgroupV1: false }
  # Lab only: containers lack CAP_SYS_RESOURCE, so nobody in them may lower an oom_score_adj.
  kubeadm-ha:containerd: { settings: { restrict_oom_score_adj: true } }
  kubeadm-ha:ssh:
    { user: admin, privateKeyFile: .lab/dev/id_ed25519, knownHosts: .lab/dev/known_hosts }
  kubeadm-ha:loadBalancer:
    kind: haproxy
    hosts:
      - { name: lb, address: 198.18.0.10, ssh: { host: 127.0.0.1, port: 2210 } }
  kubeadm-ha:etcd: { topology: stacked }
  kubeadm-ha:controlPlanes:
    - { name: cp1, address: 198.18.0.11, ssh: { host: 127.0.0.1, port: 2211 } }
    - { name: cp2, address: 198.18.0.12, ssh: { host: 127.0.0.1, port: 2212 } }
    - { name: cp3, address: 198.18.0.13, ssh: { host: 127.0.0.1, port: 2213 } }
  kubeadm-ha:workers:
    - { name: w1, address: 198.18.0.21, ssh: { host: 127.0.0.1, port: 2221 } }
    - { name: w2, address: 198.18.0.22, ssh: { host: 127.0.0.1, port: 2222 } }
  # Where packages and images come from: the lab's mirror, as at a site without internet access.
  kubeadm-ha:mirror:
    apt: { url: "http://198.18.255.2/apt", keyFile: .lab/mirror/apt-key.asc }
    images: http://198.18.255.2:5000
# Fits the passphrase of the lab (lab/pulumi.ts), which protects throw-away machines only. Hosts of your own: a passphrase
# of your own, and no salt here; `pulumi stack init` writes one.
encryptionsalt: v1:oNtngf723hE=:v1:AR9f3FwIy3OBtM0Z:acoCHMm6+sa4wgz6qjLjE6eYv9Sn2w==
