# Runs before a restore on every etcd member except the member that is restored. It prints a line `HOST FROM STATE REVISION` for each copy
# of etcd's data on the host, so that fetch-snapshot can compare them with the restore's source. It changes nothing.
# Uses backup/etcd-data.sh (inspect_etcd_data), control-plane/running-pods.sh (refuse_second_manifests).
# Uses etcd/snapshots.sh (GET_ETCDUTL, can_restore), lib/lib.sh (STATE, not_checked, owner), lib/records.sh (pick).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${WITH_SNAPSHOT:=}"

main() {
  local found fix=$GET_ETCDUTL
  # The restore stops a stacked member by moving its manifest away. If another file defines the same pod, the kubelet would start it
  # again.
  [[ $(owner) != *" control-plane" ]] || refuse_second_manifests
  found=$(inspect_etcd_data "$ADDRESS" "$WITH_SNAPSHOT")
  echo "$found"
  [[ -n $(pick etcd-data line state=unchecked <<<"$found") ]] || return 0
  # Data stay unchecked for one of two reasons: the host has no etcdutl, or no room for a copy of the database.
  if can_restore; then fix="make room in $STATE for a copy of etcd's database"; fi
  not_checked "whether the etcd member on this host has intact data" "$fix"
}
