# The last step of `kubeadm-ha maintenance` on a host that works again. It uncordons the node, unless the user had cordoned it before.
# Uses host/maintenance.sh (IN_MAINTENANCE), lib/flush.sh (end_work), turns/turn-record.sh (return_this_node).
: "${HOST_NAME:?}" "${ROLE:?}"

main() {
  if [[ $ROLE == control-plane || $ROLE == worker ]]; then return_this_node; fi
  end_work "$IN_MAINTENANCE"
}
