apiVersion: kubeadm.k8s.io/v1beta3
kind: JoinConfiguration
discovery:
  file:
    kubeConfigPath: /var/lib/kubeadm-ha/join.conf
nodeRegistration:
  name: cp1
  criSocket: unix:///run/containerd/containerd.sock
  kubeletExtraArgs:
    node-ip: 192.168.1.21
    hostname-override: cp1
  ignorePreflightErrors:
    - DirAvailable--var-lib-etcd
controlPlane:
  localAPIEndpoint:
    advertiseAddress: 192.168.1.21
    bindPort: 6443
