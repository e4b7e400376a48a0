# Prints what the Kubernetes API has at API_PATH, or nothing if it has no such object, for `kubeadm-ha adopt` and `plan`. With --raw,
# kubectl writes no cache on the host.
: "${HOST_NAME:?}" "${API_PATH:?}"

main() {
  local said group=kubeadm:cluster-admins
  local fix="make \`kubectl --kubeconfig /etc/kubernetes/admin.conf get nodes\` work there; \`kubeadm certs renew admin.conf\` renews that file"
  # The redirections put only the errors into `said`, and let the object through to standard output.
  {
    said=$(kubectl --kubeconfig /etc/kubernetes/admin.conf --request-timeout=60s get --raw "$API_PATH" 2>&1 >&3 </dev/null) && return 0
  } 3>&1
  [[ $said != *'(NotFound)'* ]] || return 0
  [[ $said != *'(Forbidden)'* ]] ||
    fix="try again; if the ClusterRoleBinding $group is missing, run \`kubectl --kubeconfig /etc/kubernetes/super-admin.conf create clusterrolebinding $group --clusterrole=cluster-admin --group=$group\` on the host of \`kubeadm init\`"
  printf '%s: cannot read %s with /etc/kubernetes/admin.conf: %s\n  fix: %s\n' "$HOST_NAME" "$API_PATH" "${said##*$'\n'}" "$fix" >&2
  return 1
}
