# yaml-language-server: $schema=../docs/stack-file.schema.json
# local-path-provisioner as an add-on, for those who want other settings than `localStorage: { enabled: true }` gives.
#
# A default StorageClass whose volumes are folders in /opt/local-path-provisioner on the node of their first pod. They are not replicated,
# their size is not enforced, and they are in no backup of etcd. Download the provisioner's manifest into your project, and commit it:
#
#   curl -fL --create-dirs -o addons/local-path-storage.yaml \
#     https://raw.githubusercontent.com/rancher/local-path-provisioner/v0.0.37/deploy/local-path-storage.yaml
#
# With `profile: hardened`, add the label `pod-security.kubernetes.io/enforce: privileged` to the Namespace at the top of that file: the
# provisioner runs as root, and its helper pods mount the node's directory. Pods that use the volumes need no label.
config:
  addons:
    - { name: local-path, file: addons/local-path-storage.yaml }
    - name: default-storage-class
      manifest: |
        apiVersion: storage.k8s.io/v1
        kind: StorageClass
        metadata:
          name: local
          annotations: { storageclass.kubernetes.io/is-default-class: "true" }
        provisioner: rancher.io/local-path
        volumeBindingMode: WaitForFirstConsumer
        # The folder is deleted with its claim. `Retain` keeps it.
        reclaimPolicy: Delete
  kubernetes:
    version: 1.37.4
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
