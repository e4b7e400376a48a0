apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint:
  advertiseAddress: 192.168.1.21
  bindPort: 6443
nodeRegistration:
  name: cp1
  criSocket: unix:///run/containerd/containerd.sock
  kubeletExtraArgs:
    - name: node-ip
      value: 192.168.1.21
    - name: hostname-override
      value: cp1
  ignorePreflightErrors:
    - ExternalEtcdVersion
bootstrapTokens: []
timeouts:
  kubernetesAPICall: 4m0s
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
clusterName: prod
kubernetesVersion: v1.37.2
controlPlaneEndpoint: api.example.com:6443
networking:
  podSubnet: 10.244.0.0/16
  serviceSubnet: 10.96.0.0/12
  dnsDomain: cluster.local
etcd:
  external:
    endpoints:
      - https://192.168.1.31:2379
      - https://192.168.1.32:2379
      - https://192.168.1.33:2379
    caFile: /etc/kubernetes/pki/etcd/ca.crt
    certFile: /etc/kubernetes/pki/apiserver-etcd-client.crt
    keyFile: /etc/kubernetes/pki/apiserver-etcd-client.key
encryptionAlgorithm: ECDSA-P256
certificateValidityPeriod: 1000h0m0s
apiServer:
  certSANs:
    - api.example.com
    - 192.168.1.11
    - 127.0.0.1
  extraArgs:
    - name: shutdown-watch-termination-grace-period
      value: 3s
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: systemd
resolvConf: /run/systemd/resolve/resolv.conf
---
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
