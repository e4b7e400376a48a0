apiVersion: kubeadm.k8s.io/v1beta4
kind: JoinConfiguration
discovery:
  file:
    kubeConfigPath: /var/lib/kubeadm-ha/join.conf
nodeRegistration:
  name: cp1
  criSocket: unix:///run/containerd/containerd.sock
  kubeletExtraArgs:
    - name: node-ip
      value: 192.168.1.21
    - name: hostname-override
      value: cp1
  ignorePreflightErrors:
    - DirAvailable--var-lib-etcd
controlPlane:
  localAPIEndpoint:
    advertiseAddress: 192.168.1.21
    bindPort: 6443
