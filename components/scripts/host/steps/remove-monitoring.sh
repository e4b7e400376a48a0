# Undoes configure-monitoring. Pulumi runs it last, when other steps have closed the ports.
# Uses host/monitoring.sh (remove_monitoring).
: "${HOST_NAME:?}"

main() {
  remove_monitoring
}
