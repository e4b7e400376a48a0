# Recognizes an adoptee: a host of an existing cluster that the stack is about to take over. The preflight and the preparation use this.
# ADOPT is the digest of the host's settings that `kubeadm-ha adopt` has written into the stack file. It is empty for other hosts.
# Uses inspection/etcd-service.sh (etcd_process), inspection/settings-digest.sh (settings_digest), lib/lib.sh (die, owner).
# Reads the parameters ADOPT.

is_listed_for_adoption() {
  [[ -n ${ADOPT:-} ]]
}

# is_unowned: succeeds if a stack may take this host over: it has no marker, another cluster has released it, or it has format 1 (below).
# A host that this very cluster has released does not count, because a forgotten ADOPT in the stack file must not take the host back.
is_unowned() {
  [[ $(owner) =~ ^(released-|$) && $(owner) != "released-$CLUSTER_ID "* ]] || has_first_format
}

# has_first_format: succeeds if this host belongs to this cluster, and still has its files in "format 1", the layout of kubeadm-ha 0.1.0.
# Such a host is taken over like a host of another installer, and first-format.sh converts its files.
has_first_format() {
  local owner
  owner=$(owner)
  [[ ${owner#* } == "$HOST_NAME $ROLE" ]] && is_former_id "${owner%% *}"
}

# is_former_id ID: succeeds if the cluster had this id in format 1. Today's id is derived from it, and differs so that no copy of the old
# Pulumi state can erase the hosts.
is_former_id() {
  [[ $(sha256sum <<<"after format 1: $1" | cut -c 1-16) == "$CLUSTER_ID" ]]
}

# is_adoptee: succeeds if the host has yet to be taken over, and is as `kubeadm-ha adopt` has read it.
is_adoptee() {
  [[ -n ${ADOPT:-} ]] && is_unowned && [[ $(settings_digest) == "$ADOPT" ]]
}

# has_changed_since_adopt: succeeds if the host is to be taken over, but its settings no longer match ADOPT. A reinstalled node counts as a
# new host. A reinstalled etcd host does not: it looks like a host whose etcd is stopped, because the unit and the data may be anywhere.
has_changed_since_adopt() {
  [[ -n ${ADOPT:-} && (-e /etc/kubernetes/kubelet.conf || $ROLE == etcd) ]] && is_unowned && ! is_adoptee
}

# advice_for_changed_host: prints the fix for a host for which has_changed_since_adopt succeeds.
advice_for_changed_host() {
  if [[ $ROLE == etcd ]] && ! etcd_process >/dev/null; then
    printf 'start its etcd; or if this is a new machine, remove adopt.hosts.%s' "$HOST_NAME"
    return
  fi
  printf "undo that change; or put it into the stack file, and set adopt.hosts.%s to '%s' (kubeadm-ha/docs/start/adopting.md)" \
    "$HOST_NAME" "$(settings_digest)"
}

# refuse_another_owner: ends the step if the host belongs to another cluster, has another name or role, or was released.
refuse_another_owner() {
  local owner
  if is_adoptee; then return; fi
  ! has_changed_since_adopt || die "its settings have changed since \`kubeadm-ha adopt\` read them" "$(advice_for_changed_host)"
  owner=$(owner)
  [[ $owner != released-* ]] || die "this host was released to plain kubeadm" \
    "give up its stack, and take the cluster over again with \`kubeadm-ha adopt\` (kubeadm-ha/docs/operate/releasing.md)"
  [[ -z $owner || $owner == "$CLUSTER_ID $HOST_NAME $ROLE" ]] || die "this machine already has an owner: $owner" \
    "correct this entry; if the machine is only a copy of that host, reinstall the copy, and keep that host's entry"
}
