# What the steps of a worker share beside node.sh: the API as this node's kubelet.

# kube ARGUMENTS...: kubectl with the rights of the kubelet, and those of components/kubernetes/render/drainRbac.ts.
kube() {
  retry_api kubectl --kubeconfig /etc/kubernetes/kubelet.conf --request-timeout=20s "$@"
}
