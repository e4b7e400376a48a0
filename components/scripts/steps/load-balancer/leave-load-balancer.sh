# Stops keepalived on a load balancer that has left the stack file, while the others still list it as a peer. Afterwards it would get no
# more advertisements, and take the virtual IP beside its holder. A keepalived that stops tells its peers, so one takes over at once.
# Uses lib/commands.sh (RUN_AGAIN, run_logged), lib/lib.sh (die, owner), lib/ports.sh (has_address, tcp_open), lib/wait.sh (wait_until).
: "${HOST_NAME:?}" "${CLUSTER_ID:?}" "${VIRTUAL_IP:?}" "${PORT:?}" "${TAKEOVER_SECONDS:?}"

main() {
  local was_holder=no
  # Like the teardown, this spares a host that was erased or released, or that belongs to another cluster.
  [[ $(owner) == "$CLUSTER_ID "* ]] || return 0
  if has_address "$VIRTUAL_IP"; then was_holder=yes; fi
  run_logged systemctl stop keepalived
  if [[ $was_holder == yes ]] && ! wait_until $((TAKEOVER_SECONDS + 3)) "another load balancer" holds_elsewhere "$VIRTUAL_IP" "$PORT"; then
    run_logged systemctl start keepalived
    die "no other load balancer takes over the virtual IP $VIRTUAL_IP, so this host keeps it" \
      "make HAProxy or nginx and keepalived work on one that stays, then $RUN_AGAIN; or put this host's entry back until a new one has been added"
  fi
  run_logged systemctl disable keepalived
}

# holds_elsewhere ADDRESS PORT: succeeds if another machine accepts connections at the address.
holds_elsewhere() {
  ! has_address "$1" && tcp_open "$1" "$2"
}
