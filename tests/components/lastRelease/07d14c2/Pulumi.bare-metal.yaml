# yaml-language-server: $schema=../docs/stack-file.schema.json
# Bare metal in two racks with two networks: Pulumi logs in on the management network (10.9.0.0/24, `ssh.host`), the hosts
# reach each other on the cluster network (172.20.0.0/24, `address`). Both must not overlap with pods and Services.
#
# etcd has machines of its own, and two HAProxy hosts share a virtual IP: any one machine may be gone.
config:
  kubeadm-ha:kubernetes:
    version: 1.37.2
    kubelet: { maxPods: 200 }
  kubeadm-ha:ssh:
    user: deploy
    privateKeyFile: ~/.ssh/id_ed25519
  # The host keys below stand for those on the machines' consoles (/etc/ssh/ssh_host_ed25519_key.pub); these fit no machine.
  kubeadm-ha:loadBalancer:
    kind: haproxy
    virtualIp: 172.20.0.9
    # Unique among the virtual addresses of the network.
    vrrp: { routerId: 77 }
    # Prometheus reads them from the cluster network.
    metrics: { address: 0.0.0.0 }
    hosts:
      - name: lb1
        address: 172.20.0.7
        ssh:
          {
            host: 10.9.0.7,
            hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEXAMPLEonlyNOTaREALkeyEXAMPLEonlyNOTaREAlb1,
          }
      - name: lb2
        address: 172.20.0.8
        ssh:
          {
            host: 10.9.0.8,
            hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEXAMPLEonlyNOTaREALkeyEXAMPLEonlyNOTaREAlb2,
          }
  kubeadm-ha:etcd:
    topology: external
    # From etcd's release page, beside the stack file: `curl -fLo etcd-SHA256SUMS <release>/SHA256SUMS`.
    checksumsFile: ~/metal/etcd-SHA256SUMS
    # The racks are one room: the defaults of etcd fit. Between sites: about the round trip, and ten of it.
    heartbeatIntervalMs: 100
    electionTimeoutMs: 1000
    service: { Nice: "-5" }
    hosts:
      - name: etcd1
        address: 172.20.0.31
        ssh:
          {
            host: 10.9.0.31,
            hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEXAMPLEonlyNOTaREALkeyEXAMPLEonlyNOTaREetcd1,
          }
      - name: etcd2
        address: 172.20.0.32
        ssh:
          {
            host: 10.9.0.32,
            hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEXAMPLEonlyNOTaREALkeyEXAMPLEonlyNOTaREetcd2,
          }
      - name: etcd3
        address: 172.20.0.33
        ssh:
          {
            host: 10.9.0.33,
            hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEXAMPLEonlyNOTaREALkeyEXAMPLEonlyNOTaREetcd3,
          }
  kubeadm-ha:controlPlanes:
    - name: cp1
      address: 172.20.0.11
      zone: rack-a
      ssh:
        {
          host: 10.9.0.11,
          hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEXAMPLEonlyNOTaREALkeyEXAMPLEonlyNOTaREAcp1,
        }
    - name: cp2
      address: 172.20.0.12
      zone: rack-b
      ssh:
        {
          host: 10.9.0.12,
          hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEXAMPLEonlyNOTaREALkeyEXAMPLEonlyNOTaREAcp2,
        }
  kubeadm-ha:workers:
    - name: w1
      address: 172.20.0.21
      zone: rack-a
      ssh:
        {
          host: 10.9.0.21,
          hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEXAMPLEonlyNOTaREALkeyEXAMPLEonlyNOTaREALw1,
        }
    - name: w2
      address: 172.20.0.22
      zone: rack-b
      ssh:
        {
          host: 10.9.0.22,
          hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEXAMPLEonlyNOTaREALkeyEXAMPLEonlyNOTaREALw2,
        }
    # Big disks, for databases alone.
    - name: db1
      address: 172.20.0.23
      zone: rack-a
      labels: { example.com/disk: nvme }
      taints: [{ key: dedicated, value: database, effect: NoSchedule }]
      ssh:
        {
          host: 10.9.0.23,
          hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEXAMPLEonlyNOTaREALkeyEXAMPLEonlyNOTaREAdb1,
        }
  kubeadm-ha:network:
    # One layer-2 network, so no packet needs to be wrapped.
    cni: { plugin: flannel, backend: host-gw }
    # No DNS server knows these hosts.
    hostsEntries: true
