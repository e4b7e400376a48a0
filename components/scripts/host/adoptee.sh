# Recognizes a host that the stack is to take over. ADOPT is the digest that the stack file has for it, and is empty for other hosts.
# Uses inspection/etcd-service.sh (find_etcd_service), inspection/settings-digest.sh (settings_digest), lib/lib.sh (owner).

# is_unowned: succeeds if no stack has this host. The stack that has released it may still have its ADOPT, and must not take it back.
is_unowned() {
  [[ $(owner) =~ ^(released-|$) && $(owner) != "released-$CLUSTER_ID "* ]] || has_first_format
}

# has_first_format: succeeds if this host of this cluster is as commit 07d14c2 has left it.
has_first_format() {
  local owner
  owner=$(owner)
  [[ ${owner#* } == "$HOST_NAME $ROLE" ]] && is_former_id "${owner%% *}"
}

# is_former_id ID: succeeds if the cluster had this id in format 1. With another id, no copy of the old state can clean its hosts.
is_former_id() {
  [[ $(sha256sum <<<"after format 1: $1" | cut -c 1-16) == "$CLUSTER_ID" ]]
}

# is_adoptee: succeeds if the host has yet to be taken over, and is as `kubeadm-ha adopt` has read it.
is_adoptee() {
  [[ -n ${ADOPT:-} ]] && is_unowned && [[ $(settings_digest) == "$ADOPT" ]]
}

# has_changed_since_adopt: succeeds for a node that is to be taken over, and has other settings now. A reinstalled one is a new host.
# That cannot be told from an etcd host whose service is stopped, because its unit and its data may be anywhere.
has_changed_since_adopt() {
  [[ -n ${ADOPT:-} && (-e /etc/kubernetes/kubelet.conf || $ROLE == etcd) ]] && is_unowned && ! is_adoptee
}

# advice_for_changed_host: prints what to do then.
advice_for_changed_host() {
  if [[ $ROLE == etcd ]] && ! find_etcd_service; then
    printf 'start its etcd; or if this is a new machine, remove adopt.hosts.%s' "$HOST_NAME"
    return
  fi
  printf "undo that change; or put it into the stack file, and set adopt.hosts.%s to '%s' (kubeadm-ha/docs/start/adopting.md)" \
    "$HOST_NAME" "$(settings_digest)"
}
