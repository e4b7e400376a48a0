# Initializes an external etcd, once, by starting its first member alone. No other step starts a member alone. To avoid creating a second
# cluster, this step does nothing if this host is a member already, or if another member answers.
# Uses etcd/etcd-member.sh (ETCD_INITIALIZING, ETCD_START, configure_member, delete_data, install_certificates, is_our_etcd, last_errors).
# Uses etcd/etcd-member.sh (refuse_unknown_data, start_once, stop_external_etcd, stored_member_id, write_etcd_record).
# Uses etcd/etcdctl.sh (etcd_record, member_ids, serves), etcd/former-etcd.sh (refuse_former_etcd), lib/commands.sh (run_logged).
# Uses lib/files.sh (contains, write_if_changed), lib/flush.sh (end_work, flush_to_disk, mark_done), lib/lib.sh (STATE, die, note).
# Uses lib/paths.sh (ETCD_MEMBER), lib/ports.sh (tcp_open), lib/records.sh (pick), lib/wait.sh (wait_until).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${CLUSTER_ID:?}" "${ETCD_VERSION:?}" "${ETCD_ENVIRONMENT:?}" "${ETCD_UNIT:?}"
: "${MEMBERS:?}"

# This marker file has the cluster's id once the step has succeeded. The marker ETCD_INITIALIZING has the id while the step is under way.
INITIALIZED=$STATE/etcd-initialized

main() {
  refuse_former_etcd
  # ETCD_START has variables for a single start of etcd. If an interrupted run has left the file, etcd would found a new cluster with them.
  rm -f "$ETCD_START"
  if contains "$INITIALIZED" "$CLUSTER_ID" || [[ -n $(stored_member_id) && ! -e $ETCD_INITIALIZING ]]; then
    note "already initialized: this host is a member"
    return
  fi
  if others_answer; then
    note "already initialized: another member answers"
    return
  fi
  if contains "$ETCD_INITIALIZING" "$CLUSTER_ID"; then
    if etcd_is_recorded; then
      note "etcd had been initialized: continuing"
    else
      note "an initialization was interrupted here: starting again"
      initialize_etcd
    fi
  else
    refuse_existing_etcd
    initialize_etcd
  fi
  complete_etcd
}

# others_answer: succeeds if a member of this stack runs on another host. If anything else listens there, the step ends.
others_answer() {
  local name address found=no
  while read -r name address; do
    tcp_open "$address" 2380 || tcp_open "$address" 2379 || continue
    wait_until 30 "$name to identify itself" is_our_etcd "$address" ||
      die "something that is not this stack's etcd answers on $name ($address); nothing was changed" \
        "check what listens on its ports 2379 and 2380"
    found=yes
  done < <(pick host 'name address' address!="$ADDRESS" <<<"$MEMBERS")
  [[ $found == yes ]]
}

# refuse_existing_etcd: ends the step if something listens on etcd's ports, or if the host has etcd data that this stack did not write.
refuse_existing_etcd() {
  local port
  for port in 2379 2380; do
    ! tcp_open "$ADDRESS" "$port" || die "something already listens on port $port; nothing was changed" \
      "check what it is (ss -ltnp), and remove an etcd that this stack did not install"
  done
  refuse_unknown_data
}

# initialize_etcd: deletes any data, and starts a new cluster. No member can have joined before this step has ended, so nothing is lost.
initialize_etcd() {
  write_if_changed "$ETCD_INITIALIZING" 0600 "$CLUSTER_ID"
  stop_external_etcd
  delete_data
  install_certificates
  configure_member "$ETCD_VERSION" "$ETCD_ENVIRONMENT" "$ETCD_UNIT"
  note "initializing"
  start_once "ETCD_INITIAL_CLUSTER=$HOST_NAME=https://$ADDRESS:2380
ETCD_INITIAL_CLUSTER_STATE=new
ETCD_INITIAL_CLUSTER_TOKEN=kubeadm-ha-$CLUSTER_ID"
  wait_until 60 "etcd" serves "$ADDRESS" || die "etcd does not start:
$(last_errors)" "journalctl -u etcd"
  rm -f "$ETCD_START"
}

# etcd_is_recorded: succeeds if etcd runs here, and complete_etcd has already written the cluster's id into it.
etcd_is_recorded() {
  serves "$ADDRESS" || return 1
  [[ $(etcd_record "$ADDRESS" cluster) == "$CLUSTER_ID" ]]
}

# complete_etcd: writes the keys kubeadm-ha/members (still empty) and kubeadm-ha/cluster into the new etcd, and then the host's markers.
complete_etcd() {
  write_etcd_record "$ADDRESS" members ""
  # The cluster's id is written last, because it says that everything before it is done.
  flush_to_disk
  write_etcd_record "$ADDRESS" cluster "$CLUSTER_ID"
  write_if_changed "$ETCD_MEMBER" 0600 "$CLUSTER_ID $(member_ids "$ADDRESS" "$ADDRESS")"
  run_logged systemctl enable etcd
  mark_done "$INITIALIZED" "$CLUSTER_ID"
  end_work "$ETCD_INITIALIZING"
  note "initialized"
}
