# yaml-language-server: $schema=../docs/stack-file.schema.json
# Three virtual machines in a private network, which only a jump host can reach. The platform's own load balancer passes
# TCP 6443 on to them, so none of the machines has to be one. Its health check: HTTPS, GET /readyz, status 200.
#
# Every control plane has etcd as well: the cluster lives on when any one of the three is gone. Pods of your own need
# workers: add them below and run `pulumi up` again.
config:
  kubeadm-ha:kubernetes:
    version: 1.37.2
  kubeadm-ha:ssh:
    user: debian
    # One key for the jump host and for all machines. An agent works as well: `agent: true`.
    privateKeyFile: ~/.ssh/id_ed25519
    bastion: { host: jump.example.com, user: jumper }
  kubeadm-ha:loadBalancer:
    kind: existing
    # A name that stays when the load balancer is replaced: the endpoint cannot change later.
    endpoint: api.example.com
  kubeadm-ha:controlPlanes:
    - { name: vm1, address: 10.0.1.11 }
    - { name: vm2, address: 10.0.1.12 }
    - { name: vm3, address: 10.0.1.13 }
  kubeadm-ha:workers: []
