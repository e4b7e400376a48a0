apiVersion: kubeadm.k8s.io/v1beta4
kind: JoinConfiguration
discovery:
  file:
    kubeConfigPath: /var/lib/kubeadm-ha/join.conf
nodeRegistration:
  name: w1
  criSocket: unix:///run/containerd/containerd.sock
  kubeletExtraArgs:
    - name: node-ip
      value: 192.168.1.101
    - name: hostname-override
      value: w1
  ignorePreflightErrors:
    - DirAvailable--var-lib-etcd
    - SystemVerification
    - Swap
