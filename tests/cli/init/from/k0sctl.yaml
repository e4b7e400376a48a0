apiVersion: k0sctl.k0sproject.io/v1beta1
kind: Cluster
spec:
  hosts:
    - role: controller+worker
      noTaints: true
      hostname: first
      privateAddress: 10.0.0.1
      installFlags: [--debug]
      ssh:
        address: 203.0.113.1
        keyPath: ~/.ssh/cluster
        bastion: { address: jump.example.com, user: guest }
    - role: worker
      openSSH: { address: alias, port: 2222 }
    - role: worker
      winRM: { address: 10.0.0.8, password: hunter2 }
    - role: worker
      reset: true
      ssh: { address: 10.0.0.9 }
  k0s:
    version: v1.33.1+k0s.0
