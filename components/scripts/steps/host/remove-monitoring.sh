# Undoes configure-monitoring when `monitoring` leaves the stack file. That includes removing the nftables rules that protect the ports
# with metrics. Pulumi runs this step last, when the other steps have closed those ports.
# Uses host/monitoring.sh (remove_monitoring).
: "${HOST_NAME:?}"

main() {
  remove_monitoring
}
