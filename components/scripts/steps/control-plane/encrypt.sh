# Lets this node's API server encrypt the Secrets that it writes. An API server reads with all providers of its encryption configuration,
# but writes with the first. The provider `identity`, which is plain text, stays first until all API servers have the generated key. This
# step then deletes its line, on one control plane node after the other. ONLY_READING (encryption.sh) is the comment that marks the line.
# The configuration, ENCRYPTION_FILE, exists twice: the wanted text is in WANTED_FILES, and the API server reads the copy in USED_FILES.
# Uses api/cluster-record.sh (other_control_planes), api/kube.sh (require_api_server).
# Uses control-plane/control-plane-files.sh (USED_FILES, WANTED_FILES), control-plane/encryption.sh (ENCRYPTION_FILE, ONLY_READING).
# Uses control-plane/static-pod-rollback.sh (failing_static_pod, wait_for_static_pods).
# Uses control-plane/static-pods.sh (end_containers, without_kubelet), lib/commands.sh (RUN_AGAIN), lib/files.sh (write_if_changed).
# Uses lib/lib.sh (AFTER_FAILURE, die, note), lib/paths.sh (MANIFESTS), node/update-node.sh (uncordon_unless_half_changed).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${ETCD_TOPOLOGY:?}"

# shellcheck disable=SC2034 # die reads it.
AFTER_FAILURE=uncordon_unless_half_changed

main() {
  local others
  # If neither copy has the line, this server encrypts already.
  grep -qsF "$ONLY_READING" {"$WANTED_FILES","$USED_FILES"}/"$ENCRYPTION_FILE" || return 0
  # A host whose Node was deleted has had no update, so its API server does not use the file, and needs no restart before it joins again.
  if ! grep -qsF "$ENCRYPTION_FILE" "$MANIFESTS/kube-apiserver.yaml"; then
    allow_encrypting
    return
  fi
  others=$(other_control_planes)
  [[ -z $others ]] || require_api_server "$others"
  note "restarting the API server, which now encrypts Secrets"
  # The kubelet is stopped meanwhile, or it could start the API server again before the file has changed.
  without_kubelet end_api_server_and_allow_encrypting
  wait_for_static_pods || die "$(failing_static_pod) does not work after the API server's restart" \
    "see /var/log/pods on this host, then $RUN_AGAIN; the next control planes were not changed"
}

# end_api_server_and_allow_encrypting: ends the API server first, so that after an interruption it does not run on with an outdated file.
end_api_server_and_allow_encrypting() {
  end_containers kube-apiserver
  allow_encrypting
}

# allow_encrypting: deletes the line with the provider `identity`, in both copies of the configuration.
allow_encrypting() {
  local text file
  text=$(grep -vF "$ONLY_READING" "$WANTED_FILES/$ENCRYPTION_FILE")
  for file in {"$USED_FILES","$WANTED_FILES"}/"$ENCRYPTION_FILE"; do write_if_changed "$file" 0600 "$text"; done
}
