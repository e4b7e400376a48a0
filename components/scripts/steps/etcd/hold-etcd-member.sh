# shellcheck disable=SC2034 # shared scripts use what seems unused here
# Keeps the requests of this host's API server away from a member of an external etcd, for `kubeadm-ha etcd defragment`. It uses the etcd
# guard, the service on this host that blocks the API server's connections to a member that is out of service. ACTION is one of these:
#   hold     makes the guard block the member, and prints `connections NUMBER`: how many connections the API server had to the member
#   release  ends the block, and waits until the API server has reconnected; CONNECTIONS is the number that `hold` has printed
# The defragmentation does not depend on either action, so they only warn if they do not succeed.
# Uses guard/guards.sh (GUARD_HOLD, taken_out), lib/lib.sh (WITHOUT_LOCK, as_number, warn), lib/wait.sh (wait_until).
: "${HOST_NAME:?}" "${ACTION:?}" "${MEMBER_NAME:?}" "${MEMBER_ADDRESS:?}" "${CONNECTIONS:=}"

# The step does not take the host's lock, because the action `release` must not wait for another step.
WITHOUT_LOCK=yes
# A hold expires after this time, in case the command is killed before `release`. It outlasts the 620 s that a defragmentation may take.
LONGEST_HOLD_SECONDS=900

main() {
  case $ACTION in
    hold) hold_member ;;
    release) release_hold ;;
  esac
}

hold_member() {
  local uptime peers to_member to_others
  if ! systemctl is-active --quiet kubeadm-ha-guard-etcd.service; then
    warn_not_held "the etcd guard does not run" "\`pulumi up\` installs the guard, and \`kubeadm-ha repair $HOST_NAME\` starts it"
    return
  fi
  peers=$(etcd_connections)
  to_member=$(connections_to_member "$peers") to_others=$(most_connections_to_another "$peers")
  # The API server must keep a connection to some other member. The guard cannot ensure that: it only knows which members are healthy.
  if ((to_member > 0 && to_others == 0)); then
    warn_not_held "the API server is connected to no other member" "see \`kubeadm-ha status\`"
    return
  fi
  uptime=$(cut -d. -f1 /proc/uptime | as_number)
  install -d -m 0700 "${GUARD_HOLD%/*}"
  # The guard reads the file GUARD_HOLD. It blocks the member that is named there until the host's uptime reaches the given seconds.
  printf '%s %s\n' "$MEMBER_NAME" $((uptime + LONGEST_HOLD_SECONDS)) >"$GUARD_HOLD"
  printf 'connections %s\n' "$to_member"
  wait_until 15 "the guard to take $MEMBER_NAME out" member_is_out ||
    warn_not_held "the etcd guard has not taken it out within 15 s" "see \`journalctl -u kubeadm-ha-guard-etcd\` on $HOST_NAME"
}

# warn_not_held WHY FIX: warns that the member still gets requests.
warn_not_held() {
  warn "requests are not kept away from $MEMBER_NAME, because $1" "$2"
}

release_hold() {
  rm -f "$GUARD_HOLD"
  ((${CONNECTIONS:-0} > 0)) || return 0
  # After many refused connections, gRPC waits for up to 144 s before it tries again.
  wait_until 180 "the API server to use $MEMBER_NAME again" member_is_used ||
    warn "the API server has not returned to $MEMBER_NAME within 180 s" "see \`kubeadm-ha status\`"
}

# member_is_out: succeeds if the etcd guard blocks the member. taken_out prints a line `GUARD SERVER REASON` for each blocked server.
member_is_out() {
  [[ $'\n'$(taken_out) == *$'\n'"etcd $MEMBER_NAME "* ]]
}

# member_is_used: succeeds once the API server's connections are back. The API server has an etcd client for each kind of object, and each
# client reconnects in its own time. The number CONNECTIONS may never be reached, because the API server may have stopped or have fewer
# clients now. So it is also enough if the member has as many connections as any other member.
member_is_used() {
  local peers to_member to_others
  peers=$(etcd_connections)
  to_member=$(connections_to_member "$peers") to_others=$(most_connections_to_another "$peers")
  ! member_is_out && ((to_member >= CONNECTIONS || to_member >= to_others))
}

# etcd_connections: prints `ADDRESS:PORT` for each connection of the API server to etcd.
etcd_connections() {
  ss -Htnp state established 'dport = :2379' | awk '/"kube-apiserver"/ { print $4 }'
}

# connections_to_member CONNECTIONS: prints how many lead to the member.
connections_to_member() {
  grep -cxF "$MEMBER_ADDRESS:2379" <<<"$1" || true
}

# most_connections_to_another CONNECTIONS: prints the highest such number among the other members.
most_connections_to_another() {
  awk -v member="$MEMBER_ADDRESS:2379" '
    NF && $1 != member && ++count[$1] > most { most = count[$1] }
    END { print most + 0 }' <<<"$1" | as_number
}
