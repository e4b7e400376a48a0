# Tells whether this host has joined the cluster as a node.
# Uses lib/files.sh (contains), lib/paths.sh (JOINED_FILE).

# is_set_up: succeeds if kubeadm has configured the kubelet. Both files must exist, because the disk with the kubelet's directory may have
# been replaced.
is_set_up() {
  [[ -e /etc/kubernetes/kubelet.conf && -e /var/lib/kubelet/config.yaml ]]
}

# joined_before: succeeds if this host has completed its join to this cluster.
joined_before() {
  contains "$JOINED_FILE" "$CLUSTER_ID"
}
