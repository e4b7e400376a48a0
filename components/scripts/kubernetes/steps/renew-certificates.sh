# Renews kubeadm's certificates on a control plane that expire within 30 days, and the kubelet's if it has expired. systemd runs it every
# week, or at the next boot: `pulumi up` renews them earlier, but nobody may have run it for a long time.
: "${HOST_NAME:?}"

main() {
  [[ -f /etc/kubernetes/admin.conf ]] || return 0
  renew_certificates $(($(date +%s) + 30 * 24 * 3600))
  renew_kubelet_certificate
  if api_server_must_restart; then end_containers kube-apiserver; fi
  restart_with_renewed_certificates
}
