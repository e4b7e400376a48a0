# Runs during a restore on every etcd member except the member that is restored. It stops etcd, with stacked etcd also the API server, and
# puts the data aside. The member's join starts them again. RESTORE is the restore's id. MEMBERS has a line `NAME ADDRESS` for each host
# with an etcd member.
# Uses backup/restore.sh (is_restored, put_data_aside, record_restore, require_space_for_old_data, took_part).
# Uses control-plane/static-pods.sh (stop_stacked_etcd), control-plane/user-pods.sh (give_up_virtual_ips).
# Uses etcd/etcd-member.sh (stop_external_etcd), lib/lib.sh (note, owner), lib/paths.sh (ETCD_DATA).
: "${HOST_NAME:?}" "${RESTORE:?}" "${MEMBERS:?}"

main() {
  # Nothing is left to do if this host has done its part, or if etcd already has the restored data. The second test is for a machine that
  # was replaced after the restore.
  if took_part "$RESTORE" || is_restored "$RESTORE" "$MEMBERS"; then return; fi
  [[ ! -e $ETCD_DATA/member ]] || note "stopping etcd: its data are restored on another host"
  require_space_for_old_data
  # The role is no parameter of this step, because a new parameter would make Pulumi run the step again in every stack that still has
  # the section `restore`.
  if [[ $(owner) == *" control-plane" ]]; then
    # The endpoint must lead to the restored control plane.
    give_up_virtual_ips
    stop_stacked_etcd
  else
    stop_external_etcd
  fi
  put_data_aside
  record_restore "$RESTORE"
}
