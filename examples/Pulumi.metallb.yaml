# yaml-language-server: $schema=../docs/stack-file.schema.json
# Services of type LoadBalancer get an address in the nodes' network, for which one node answers ARP: MetalLB in layer 2.
# Download its manifest into your project, and commit it:
#
#   curl -fL --create-dirs -o addons/metallb-native.yaml \
#     https://raw.githubusercontent.com/metallb/metallb/v0.16.2/config/manifests/metallb-native.yaml
#
# With `profile: hardened` its namespace needs the label `pod-security.kubernetes.io/enforce: privileged`, which that manifest has.
config:
  # For production. The repository needs the secret `backupCredentials`, and `scrapers` has the address of your Prometheus.
  protect: true
  profile: hardened
  backup: { repository: "s3:https://s3.example.com/prod-etcd" }
  monitoring: { scrapers: [192.168.1.40] }
  addons:
    - { name: metallb, file: addons/metallb-native.yaml }
    - name: metallb-addresses
      # Free addresses in the nodes' network, which no DHCP server gives away.
      manifest: |
        apiVersion: metallb.io/v1beta1
        kind: IPAddressPool
        metadata: { name: default, namespace: metallb-system }
        spec:
          addresses: [192.168.1.240-192.168.1.250]
        ---
        apiVersion: metallb.io/v1beta1
        kind: L2Advertisement
        metadata: { name: default, namespace: metallb-system }
        spec:
          ipAddressPools: [default]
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
