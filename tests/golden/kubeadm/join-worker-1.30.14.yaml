apiVersion: kubeadm.k8s.io/v1beta3
kind: JoinConfiguration
discovery:
  file:
    kubeConfigPath: /var/lib/kubeadm-ha/join.conf
nodeRegistration:
  name: w1
  criSocket: unix:///run/containerd/containerd.sock
  kubeletExtraArgs:
    node-ip: 192.168.1.101
    hostname-override: w1
  ignorePreflightErrors:
    - DirAvailable--var-lib-etcd
