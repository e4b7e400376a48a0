# yaml-language-server: $schema=docs/stack-file.schema.json
# The lab's stack with nginx in front of three stacked control planes: `npm run lab -- up nginx`. For hosts of your own, copy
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
    { user: admin, privateKeyFile: .lab/nginx/id_ed25519, knownHosts: .lab/nginx/known_hosts }
  kubeadm-ha:loadBalancer:
    kind: nginx
    hosts:
      - { name: lb, address: 198.18.3.10, ssh: { host: 127.0.0.1, port: 2510 } }
  kubeadm-ha:etcd: { topology: stacked }
  kubeadm-ha:controlPlanes:
    - { name: cp1, address: 198.18.3.11, ssh: { host: 127.0.0.1, port: 2511 } }
    - { name: cp2, address: 198.18.3.12, ssh: { host: 127.0.0.1, port: 2512 } }
    - { name: cp3, address: 198.18.3.13, ssh: { host: 127.0.0.1, port: 2513 } }
  kubeadm-ha:workers:
    - { name: w1, address: 198.18.3.21, ssh: { host: 127.0.0.1, port: 2521 } }
  # Where packages and images come from: the lab's mirror, as at a site without internet access.
  kubeadm-ha:mirror:
    apt: { url: "http://198.18.255.2/apt", keyFile: .lab/mirror/apt-key.asc }
    images: http://198.18.255.2:5000
# Fits the passphrase of the lab (lab/pulumi.ts), which protects throw-away machines only. Hosts of your own: a passphrase
# of your own, and no salt here; `pulumi stack init` writes one.
encryptionsalt: v1:oNtngf723hE=:v1:AR9f3FwIy3OBtM0Z:acoCHMm6+sa4wgz6qjLjE6eYv9Sn2w==
