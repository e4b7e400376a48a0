# kubeadm-ha does not run `kubeadm upgrade apply`. These functions do the parts of its work that do not concern manifests, certificates,
# settings or add-ons. A test compares kubeadm's phases with our steps.
# Uses api/cluster-record.sh (cluster_record, write_cluster_record), api/kube.sh (ADMIN_CONF, kube), lib/commands.sh (run_logged).

# update_kubeadm_rbac CONFIG: creates the roles and bindings that the installed kubeadm expects, such as the one that lets API servers reach
# kubelets. It does so only once for each release, because a user may have removed some on purpose. kubeadm creates them in its phase
# `bootstrap-token`, which also creates a token. That token is not needed, so it expires after one second.
update_kubeadm_rbac() {
  local version
  version=$(kubeadm version -o short)
  [[ $(cluster_record kubeadmRbac) != "$version" ]] || return 0
  run_logged kubeadm init phase bootstrap-token --skip-token-print --config /dev/stdin --kubeconfig "$ADMIN_CONF" \
    <<<"${1/bootstrapTokens: \[\]/bootstrapTokens: [{ ttl: 1s \}]}"
  write_cluster_record kubeadmRbac "$version"
}

# use_own_api_server: points the kubelet at the API server on this host. An upgrade needs that: up to 1.32, kubeadm points the kubelet
# at the load balancer, where a new kubelet would meet older API servers and could start no pod (kubernetes issue 127316).
use_own_api_server() {
  run_logged sed -i "s|^\( *server: \).*|\1https://${ADDRESS:?}:6443|" /etc/kubernetes/kubelet.conf
}

# read_kubeadm_configmap: prints the ClusterConfiguration in kubeadm's ConfigMap, which each updated control plane node writes.
read_kubeadm_configmap() {
  kube -n kube-system get configmap kubeadm-config -o 'jsonpath={.data.ClusterConfiguration}'
}

kubeadm_configmap_version() {
  read_kubeadm_configmap | sed -n 's/^kubernetesVersion: v//p'
}

# write_kubeadm_configmap CONFIG VERSION: writes CONFIG into kubeadm's ConfigMap, but with this version. Restores and rollbacks call this
# while the API servers do not have the stack file's version yet.
write_kubeadm_configmap() {
  # shellcheck disable=SC2001 # a whole line
  run_logged kubeadm init phase upload-config kubeadm --config /dev/stdin --kubeconfig "$ADMIN_CONF" \
    <<<"$(sed "s/^kubernetesVersion: .*/kubernetesVersion: v$2/" <<<"$1")"
}
