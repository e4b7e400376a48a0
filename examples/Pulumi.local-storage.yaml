# yaml-language-server: $schema=../docs/stack-file.schema.json
# A default StorageClass whose volumes are directories on the node of their first pod. They are not replicated, their size is not enforced,
# and they are in no backup of etcd.
#
# Do not install local-path-provisioner's own manifest instead: it gives pods on the workers a token with an administrator's power.
config:
  # For production. The repository needs the secret `backupCredentials`, and `scrapers` has the address of your Prometheus.
  protect: true
  profile: hardened
  backup: { repository: "s3:https://s3.example.com/prod-etcd" }
  monitoring: { scrapers: [192.168.1.40] }
  localStorage:
    enabled: true
    # On each node, this can be the mount point of a disk for volumes.
    directory: /srv/volumes
  kubernetes:
    version: 1.36.8
  ssh:
    user: admin
    privateKeyFile: ~/.ssh/id_ed25519
  loadBalancer:
    kind: haproxy
    hosts:
      - { name: lb, address: 192.168.1.10 }
  controlPlanes:
    - { name: cp1, address: 192.168.1.11 }
    - { name: cp2, address: 192.168.1.12 }
    - { name: cp3, address: 192.168.1.13 }
  workers:
    - { name: w1, address: 192.168.1.21 }
    - { name: w2, address: 192.168.1.22 }
