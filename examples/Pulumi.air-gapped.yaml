# yaml-language-server: $schema=../docs/stack-file.schema.json
# Hosts without internet access. A mirror at 10.50.0.5 has everything that they need:
#
# - apt: a flat repository with the packages of Kubernetes and of the distribution, signed with your own key;
# - images: a registry with your own CA, and all images below `k8s` (`k8s/kube-apiserver`, `k8s/cilium/cilium`, …);
# - files: a web server with `files/etcd/v3.7.5/etcd-v3.7.5-linux-amd64.tar.gz`.
config:
  # For production. The repository needs the secret `backupCredentials`, and `scrapers` has the address of your Prometheus.
  protect: true
  profile: hardened
  backup: { repository: "sftp:backup@10.50.0.6:/srv/etcd" }
  monitoring: { scrapers: [10.50.0.40] }
  kubernetes:
    version: 1.36.8
  ssh:
    user: admin
    # With an SSH agent the key is not stored in Pulumi's state.
    agent: true
    # Keep this file together with the stack file.
    knownHosts: ~/site/known_hosts
  endpoint: api.vault.example
  loadBalancer:
    kind: nginx
    hosts:
      - { name: lb, address: 10.50.0.10 }
  etcd:
    topology: external
    version: 3.7.5
    # The file SHA256SUMS of the etcd release. Download it on a machine with internet access.
    checksumsFile: ~/site/etcd-SHA256SUMS
    hosts:
      - { name: etcd1, address: 10.50.0.31 }
      - { name: etcd2, address: 10.50.0.32 }
      - { name: etcd3, address: 10.50.0.33 }
  controlPlanes:
    - { name: cp1, address: 10.50.0.11 }
    - { name: cp2, address: 10.50.0.12 }
    - { name: cp3, address: 10.50.0.13 }
  workers:
    - { name: w1, address: 10.50.0.21 }
    - { name: w2, address: 10.50.0.22 }
  network:
    dnsDomain: vault.local
    hostsEntries: true
  mirror:
    apt: { url: "http://10.50.0.5/apt", keyFile: ~/site/apt-key.asc }
    images: https://10.50.0.5:5000/v2/k8s
    files: http://10.50.0.5/files
  registries:
    # For a login, add `username`: see ../docs/configure/containerd.md#registries.
    - { host: "10.50.0.5:5000", caFile: ~/site/registry-ca.crt }
