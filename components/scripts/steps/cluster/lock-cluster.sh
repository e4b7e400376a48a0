# Takes or gives up the cluster's lock for HOLDER, so that only one disruptive operation runs at a time (cluster-lock.sh). The step needs no
# installed scripts, and writes nothing on the host. ACTION is one of these:
# - `take` takes or renews the lock for LEASE_SECONDS.
# - `end` gives the lock up, and `leave` does so for an operation that has not finished.
# - `look` prints what an unfinished operation has left behind: `busy` while this host still works for it, and `out HOST COMMAND` for each
#   host that COMMAND has left out of service. This action also runs on load balancers and etcd hosts.
# - `members` prints `member NAME ADDRESS` for each recorded node, or on the host of an external etcd for each of its recorded members.
# Uses api/kube.sh (own_api_server), cluster/cluster-lock.sh (LEASE_CREDENTIAL, ask_own_api, end_cluster_lock, take_cluster_lock).
# Uses etcd/etcdctl.sh (recorded_etcd_members), host/maintenance.sh (IN_MAINTENANCE, REBOOTING), lib/lock.sh (HOST_LOCK).
# Uses lib/paths.sh (ETCD_MEMBER), lib/records.sh (except, pick), turns/turn-record.jq (JQ_TURN_RECORD).
: "${HOST_NAME:?}" "${ACTION:?}" "${HOLDER:?}" "${LEASE_SECONDS:?}"

main() {
  case $ACTION in
    take) take_cluster_lock "$HOLDER" "$LEASE_SECONDS" ;;
    end) end_cluster_lock "$HOLDER" ;;
    leave) end_cluster_lock "$HOLDER" unfinished ;;
    look) look_for_work ;;
    members) recorded_members | pick member 'name address' | sed 's/^/member /' | tr ' ' '\t' ;;
  esac
}

# recorded_members: leaves out the nodes that are only known from a restored snapshot, because they may have left long ago.
recorded_members() {
  local recorded unconfirmed
  if [[ -f $ETCD_MEMBER ]]; then
    recorded_etcd_members 127.0.0.1
    return
  fi
  { recorded=$(recorded_field members) && unconfirmed=$(recorded_field unconfirmed); } || return 1
  except member name "$unconfirmed" <<<"$recorded"
}

# recorded_field NAME: does without ask_own_api, which would mix kubectl's warnings into the record.
recorded_field() {
  kubectl --kubeconfig "$LEASE_CREDENTIAL" --request-timeout=5s --server="$(own_api_server)" \
    -n kube-system get configmap kubeadm-ha -o "go-template={{ index .data \"$1\" }}"
}

look_for_work() {
  # The host is busy if a step holds the host's lock, if a reboot is pending, or if a fault of `kubeadm-ha drill` has yet to end.
  if { [[ -e $HOST_LOCK ]] && ! flock --nonblock --shared "$HOST_LOCK" true; } || [[ -e $REBOOTING ]] ||
    systemctl is-active -q kubeadm-ha-end-drill.timer; then echo busy; fi
  [[ ! -e $IN_MAINTENANCE ]] || printf 'out\t%s\tkubeadm-ha maintenance\n' "$HOST_NAME"
  # A control plane node, which alone has this kubeconfig, also reports the Nodes whose turn has not ended (turns/turn-record.sh).
  [[ -f $LEASE_CREDENTIAL ]] || return 0
  ask_own_api get --raw /api/v1/nodes |
    jq -r "$JQ_TURN_RECORD"' .items[] | select(turn | . and .kind != "returned") | ["out", .metadata.name, turn.by] | @tsv' 2>/dev/null || true
}
