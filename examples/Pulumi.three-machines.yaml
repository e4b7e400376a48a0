# yaml-language-server: $schema=../docs/stack-file.schema.json
# A complete cluster on three machines. Each is a control plane node with etcd and a load balancer, and runs your pods too. The cluster
# tolerates the failure of any single machine.
config:
  # For production. The repository needs the secret `backupCredentials`, and `scrapers` has the address of your Prometheus.
  protect: true
  profile: hardened
  backup: { repository: "s3:https://s3.example.com/prod-etcd" }
  monitoring: { scrapers: [192.168.1.40] }
  # A dead machine's pods are replaced within a minute.
  failover: fast
  kubernetes:
    version: 1.36.8
    # Memory that pods cannot use, for the kubelet, containerd and the system.
    kubelet:
      systemReserved: { memory: 640Mi }
    # etcd and the API server are pods themselves, so they need requests to get their share.
    patches:
      kube-apiserver:
        spec:
          containers:
            - { name: kube-apiserver, resources: { requests: { cpu: 500m, memory: 832Mi } } }
      etcd:
        spec:
          containers:
            - { name: etcd, resources: { requests: { cpu: 500m, memory: 384Mi } } }
  ssh:
    user: admin
    privateKeyFile: ~/.ssh/id_ed25519
  loadBalancer:
    kind: haproxy
    onControlPlanes: true
    # The API servers use port 6443 on the same machines.
    port: 8443
    # A free address in the machines' network. If the machine that has it fails, it moves to another one.
    virtualIp: 192.168.1.9
  controlPlanes:
    - { name: node1, address: 192.168.1.11, schedulable: true }
    - { name: node2, address: 192.168.1.12, schedulable: true }
    - { name: node3, address: 192.168.1.13, schedulable: true }
