# yaml-language-server: $schema=../docs/stack-file.schema.json
# The cluster that guides to kubeadm build manually: three control plane nodes with stacked etcd, two workers, HAProxy on a host of its own,
# and flannel. It tolerates the failure of any single node, but not that of the load balancer: Pulumi.bare-metal.yaml has two.
#
# It has the oldest supported version of Kubernetes. `kubeadm-ha upgrade VERSION` takes the cluster to a newer one.
# Like those guides, it lacks the settings for production, which the other examples have.
config:
  kubernetes:
    version: 1.30.3
  network:
    podSubnet: 10.244.0.0/16
    # Unlike the default, Cilium, it does not enforce NetworkPolicy.
    cni: { plugin: flannel }
  ssh:
    user: admin
    privateKeyFile: ~/.ssh/id_ed25519
  # The API's endpoint is this host's address, port 6443. To use a DNS name, set `endpoint` before the first run.
  loadBalancer:
    kind: haproxy
    hosts:
      - { name: lb, address: 192.168.1.10 }
  etcd: { topology: stacked }
  controlPlanes:
    - { name: control-plane-1, address: 192.168.1.11 }
    - { name: control-plane-2, address: 192.168.1.12 }
    - { name: control-plane-3, address: 192.168.1.13 }
  workers:
    - { name: worker-1, address: 192.168.1.21 }
    - { name: worker-2, address: 192.168.1.22 }
