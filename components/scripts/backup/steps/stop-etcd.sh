# shellcheck disable=SC2034 # etcdctl.sh uses what seems unused here
# During a restore, on every etcd member but the one that is restored: stops etcd, and puts its data aside. With stacked etcd the API server
# is stopped, too. The member's join starts them again. RESTORE is the restore's id, MEMBERS has a line for each host with an etcd member: name address.
: "${HOST_NAME:?}" "${RESTORE:?}" "${MEMBERS:?}"

main() {
  ETCD_HOSTS=$MEMBERS
  # A machine that was replaced after the restore took no part in it.
  if took_part "$RESTORE" || is_restored "$RESTORE"; then return; fi
  [[ ! -e $ETCD_DATA/member ]] || note "stopping etcd: its data are restored on another host"
  require_space_for_old_data
  # The marker tells the role. A parameter for it would make this step run again in every stack file that still has its `restore`.
  if [[ $(owner) == *" control-plane" ]]; then stop_stacked_etcd; else stop_external_etcd; fi
  put_data_aside
  write_if_changed "$LAST_RESTORE" 0600 "$RESTORE"
}
