# shellcheck disable=SC2034 # etcdctl.sh uses what seems unused here
# The first step of a restore, on the host whose etcd member is restored. It refuses the restore while etcd works, and gets the snapshot, so
# that nothing is stopped without one. It does not change etcd. MEMBERS lists the hosts with an etcd member, in the layout `host`. RESTORE
# identifies the restore, in which each host takes part once.
: "${HOST_NAME:?}" "${MEMBERS:?}" "${FROM:?}" "${RESTORE:?}" "${EVEN_IF_HEALTHY:?}"

main() {
  ETCD_HOSTS=$MEMBERS
  if took_part "$RESTORE" || is_restored "$RESTORE"; then
    refuse_another_source
    return
  fi
  [[ $EVEN_IF_HEALTHY == yes || -z ${HEALTHY_MEMBER:-} ]] ||
    die "etcd works: a majority of its members is healthy; nothing was changed" \
      "remove the section \`restore\` from the stack file; to undo all changes since the snapshot, set restore.evenIfHealthy: true"
  require_etcdutl
  local snapshot=$ETCD_DATA/member/snap/db
  if [[ $FROM == member ]]; then
    has_data || die "this host has no etcd data; nothing was changed" \
      "set restore.host to the etcd member that was not lost"
  else
    snapshot=$FETCHED_SNAPSHOT
    get_snapshot "$FROM" "$snapshot"
  fi
  require_space_for_old_data
  install -d -m 0700 "$ETCD_DATA"
  require_space "$ETCD_DATA" $(($(stat -c %s "$snapshot") - COPIED))
  # shellcheck disable=SC2046 # numbers
  write_if_changed "$HIGHEST_REVISION" 0600 "$(highest_revision $(revisions_of_members))"
}

# refuse_another_source: ends the step if only restore.from has changed. Each restore.reason restores once, so that change would silently do
# nothing.
refuse_another_source() {
  local id from
  [[ -f $RESTORED_DATA ]] || return 0
  read -r id from _ <"$RESTORED_DATA"
  [[ $id != "$RESTORE" || $from == "$FROM" ]] || die "etcd was already restored for this restore.reason, from $from; nothing was changed" \
    "to restore from $FROM, write another restore.reason; otherwise remove the section \`restore\`"
}

revisions_of_members() {
  local address
  for address in $(pick host address <<<"$MEMBERS"); do
    if tcp_open "$address" 2379; then member_revision "$address" || true; fi
  done
}
