apiVersion: kubeone.k8c.io/v1beta2
kind: KubeOneCluster
versions:
  kubernetes: 1.33.1
controlPlane:
  hosts:
    - publicAddress: 203.0.113.1
      privateAddress: 10.0.0.1
      hostname: first
      sshUsername: ubuntu
      sshPrivateKeyFile: ~/.ssh/cluster
      taints: []
staticWorkers:
  hosts:
    - publicAddress: ""
      privateAddress: 10.0.0.2
      sshPort: 2222
      bastion: jump.example.com
      bastionUser: guest
      labels: { disk: ssd }
