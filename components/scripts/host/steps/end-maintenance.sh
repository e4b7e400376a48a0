# Ends the maintenance of this host, which works again: its node accepts pods, unless the user had made it unschedulable.
# Uses lib/flush.sh (end_work), turns/turn-record.sh (return_this_node).
: "${HOST_NAME:?}" "${ROLE:?}"

main() {
  if [[ $ROLE == control-plane || $ROLE == worker ]]; then return_this_node; fi
  end_work "$IN_MAINTENANCE"
}
