# Lets this node's API server write Secrets with the generated key (encryption.sh). The step runs on one control plane node after the other,
# once all API servers can read with that key.
# Uses cluster/cluster.sh (other_control_planes, require_api_server).
# Uses control-plane/static-pod-rollback.sh (failing_static_pod, wait_for_static_pods).
# Uses control-plane/static-pods.sh (end_containers, without_kubelet), lib/files.sh (write_if_changed), lib/lib.sh (die, note).
# Uses node/update-node.sh (return_unharmed_node).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${ETCD_TOPOLOGY:?}"

# shellcheck disable=SC2034 # die reads it.
AFTER_FAILURE=return_unharmed_node

main() {
  local others
  grep -qsF "$ONLY_READING" {"$WANTED_FILES","$USED_FILES"}/"$ENCRYPTION_FILE" || return 0
  # A host whose Node was deleted has had no update, and is about to join again.
  if ! grep -qsF "$ENCRYPTION_FILE" "$MANIFESTS/kube-apiserver.yaml"; then
    allow_writing
    return
  fi
  others=$(other_control_planes)
  [[ -z $others ]] || require_api_server "$others"
  note "restarting the API server, which now encrypts Secrets"
  without_kubelet end_api_server_and_allow_writing
  wait_for_static_pods || die "$(failing_static_pod) does not work after the API server's restart" \
    "see /var/log/pods on this host, then $RUN_AGAIN; the next control planes were not changed"
}

# end_api_server_and_allow_writing: ends the API server first, so that after an interruption it does not run on with an outdated file.
end_api_server_and_allow_writing() {
  end_containers kube-apiserver
  allow_writing
}

# allow_writing: removes the provider that only reads from both copies of the configuration.
allow_writing() {
  local text file
  text=$(grep -vF "$ONLY_READING" "$WANTED_FILES/$ENCRYPTION_FILE")
  for file in {"$USED_FILES","$WANTED_FILES"}/"$ENCRYPTION_FILE"; do write_if_changed "$file" 0600 "$text"; done
}
