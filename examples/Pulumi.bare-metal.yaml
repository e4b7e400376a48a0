# yaml-language-server: $schema=../docs/stack-file.schema.json
# Bare metal in three racks with two networks. Pulumi logs in through the management network (10.9.0.0/24, `ssh.host`). The hosts
# connect to each other through the cluster network (172.20.0.0/24, `address`). Neither may overlap with the subnets of the pods and
# Services.
#
# etcd runs on dedicated hosts, and two HAProxy hosts share a virtual IP. The cluster tolerates the failure of any single machine and of
# any rack.
config:
  # For production. The repository needs the secret `backupCredentials`, and `scrapers` has the address of your Prometheus.
  protect: true
  profile: hardened
  backup: { repository: "s3:https://s3.example.com/prod-etcd" }
  monitoring: { scrapers: [172.20.0.5] }
  kubernetes:
    version: 1.37.4
    kubelet: { maxPods: 200 }
  ssh:
    user: deploy
    privateKeyFile: ~/.ssh/id_ed25519
  # Replace the host keys below with those of your machines: /etc/ssh/ssh_host_ed25519_key.pub on each of them.
  loadBalancer:
    kind: haproxy
    virtualIp: 172.20.0.9
    # Must be unique among the virtual IPs in this network.
    vrrp: { routerId: 77 }
    # Prometheus collects the metrics through the cluster network.
    metrics: { address: 0.0.0.0 }
    hosts:
      - name: lb1
        address: 172.20.0.7
        zone: rack-a
        ssh:
          {
            host: 10.9.0.7,
            hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEXAMPLEonlyNOTaREALkeyEXAMPLEonlyNOTaREAlb1,
          }
      - name: lb2
        address: 172.20.0.8
        zone: rack-b
        ssh:
          {
            host: 10.9.0.8,
            hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEXAMPLEonlyNOTaREALkeyEXAMPLEonlyNOTaREAlb2,
          }
  etcd:
    topology: external
    # The file SHA256SUMS of the etcd release. `pulumi preview` prints the command that downloads it.
    checksumsFile: ~/metal/etcd-SHA256SUMS
    # These are the defaults, for members in the same data center. Between data centers, set the heartbeat interval to the round-trip
    # time, and the election timeout to ten times that.
    heartbeatIntervalMs: 100
    electionTimeoutMs: 1000
    service: { Nice: "-5" }
    hosts:
      - name: etcd1
        address: 172.20.0.31
        zone: rack-a
        ssh:
          {
            host: 10.9.0.31,
            hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEXAMPLEonlyNOTaREALkeyEXAMPLEonlyNOTaREetcd1,
          }
      - name: etcd2
        address: 172.20.0.32
        zone: rack-b
        ssh:
          {
            host: 10.9.0.32,
            hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEXAMPLEonlyNOTaREALkeyEXAMPLEonlyNOTaREetcd2,
          }
      - name: etcd3
        address: 172.20.0.33
        zone: rack-c
        ssh:
          {
            host: 10.9.0.33,
            hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEXAMPLEonlyNOTaREALkeyEXAMPLEonlyNOTaREetcd3,
          }
  controlPlanes:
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
  workers:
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
    # Only for databases: other pods do not tolerate the taint.
    - name: db1
      address: 172.20.0.23
      zone: rack-c
      labels: { example.com/disk: nvme }
      taints: [{ key: dedicated, value: database, effect: NoSchedule }]
      ssh:
        {
          host: 10.9.0.23,
          hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEXAMPLEonlyNOTaREALkeyEXAMPLEonlyNOTaREAdb1,
        }
  network:
    # All nodes are in the same layer 2 network, so VXLAN is not necessary. flannel does not enforce NetworkPolicy.
    cni: { plugin: flannel, backend: host-gw }
    # The hosts' names are not in DNS.
    hostsEntries: true
  firewall:
    # Prometheus, which reads the load balancers' metrics.
    trustedNetworks: [172.20.0.5]
