# Computes a digest of a host's Kubernetes and etcd settings. `kubeadm-ha adopt` writes it into the stack file, and the preflight compares
# it, so that a takeover does not drop a setting that somebody has changed in between.
# Uses inspection/etcd-service.sh (etcd_process, etcd_service_settings).

# settings_digest: prints a digest of the settings that a takeover replaces with those of the stack file.
settings_digest() {
  local -x LC_ALL=C
  local sum process
  sum=$(
    sha256sum /etc/kubernetes/manifests/{kube-apiserver,kube-controller-manager,kube-scheduler,etcd}.yaml \
      /var/lib/kubelet/{config.yaml,kubeadm-flags.env} /etc/default/kubelet /etc/containerd/config.toml 2>/dev/null || true
    if process=$(etcd_process); then etcd_service_settings "$process" | sha256sum; fi
  )
  sum=$(sha256sum <<<"$sum")
  printf '%s\n' "${sum:0:16}"
}
