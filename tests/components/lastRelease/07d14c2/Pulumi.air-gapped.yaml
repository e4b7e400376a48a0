# yaml-language-server: $schema=../docs/stack-file.schema.json
# A site without internet access: one server (10.50.0.5) serves packages, images and release archives.
#
# - apt: a flat repository with the packages of Kubernetes and of the distribution, signed with a key of the site's own;
# - images: a registry that serves every image under its own path (`kube-apiserver`, `flannel-io/flannel`, …);
# - files: a web server with `files/etcd/v3.7.3/etcd-v3.7.3-linux-amd64.tar.gz`.
config:
  kubeadm-ha:kubernetes:
    version: 1.37.2
  kubeadm-ha:ssh:
    user: admin
    # The key is in an SSH agent: it reaches neither the stack's state nor a file.
    agent: true
    # The site's own list; it travels with the stack file.
    knownHosts: ~/site/known_hosts
  kubeadm-ha:endpoint: api.vault.example
  kubeadm-ha:loadBalancer:
    kind: nginx
    hosts:
      - { name: lb, address: 10.50.0.10 }
  kubeadm-ha:etcd:
    topology: external
    version: 3.7.3
    # etcd's own SHA256SUMS, fetched where there is internet access and compared with its signature there.
    checksumsFile: ~/site/etcd-SHA256SUMS
    hosts:
      - { name: etcd1, address: 10.50.0.31 }
      - { name: etcd2, address: 10.50.0.32 }
      - { name: etcd3, address: 10.50.0.33 }
  kubeadm-ha:controlPlanes:
    - { name: cp1, address: 10.50.0.11 }
    - { name: cp2, address: 10.50.0.12 }
    - { name: cp3, address: 10.50.0.13 }
  kubeadm-ha:workers:
    - { name: w1, address: 10.50.0.21 }
    - { name: w2, address: 10.50.0.22 }
  kubeadm-ha:network:
    # The site uses 10.50.0.0/16; neither network touches it.
    podSubnet: 10.244.0.0/16
    serviceSubnet: 10.96.0.0/16
    dnsDomain: vault.local
    hostsEntries: true
  kubeadm-ha:mirror:
    apt: { url: "http://10.50.0.5/apt", keyFile: ~/site/apt-key.asc }
    images: http://10.50.0.5:5000
    files: http://10.50.0.5/files
