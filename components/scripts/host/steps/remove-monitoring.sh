# Undoes configure-monitoring. Pulumi runs it last, when other steps have closed the ports.
: "${HOST_NAME:?}"

main() {
  remove_monitoring
}
