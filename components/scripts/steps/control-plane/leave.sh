# Runs on a control plane node that has left the stack file, before the cluster removes it. The step stops the user's static pods that hold
# a virtual IP, such as kube-vip, so that another node takes the address while this API server still serves.
# Uses control-plane/user-pods-smoke-test.sh (FORMER_PODS, endpoint_still_answers, keep_former_pods, return_to_former_pods).
# Uses control-plane/user-pods.sh (PRESENT_PODS, give_up_virtual_ips, pods_in), lib/commands.sh (RUN_AGAIN), lib/flush.sh (end_work).
# Uses lib/lib.sh (die).
: "${HOST_NAME:?}" "${ENDPOINT:?}"

main() {
  local names
  # The file PRESENT_PODS lists the user's static pods on this host. `address` selects those that have a virtual IP.
  names=$(pods_in "$PRESENT_PODS" address)
  [[ -n $names ]] || return 0
  keep_former_pods "$names" "$ENDPOINT"
  give_up_virtual_ips
  if ! endpoint_still_answers "$ENDPOINT"; then
    return_to_former_pods "$ENDPOINT"
    die "no other control plane takes over the endpoint $ENDPOINT, so this host has its static pods back, and stays a member" \
      "see why in /var/log/pods on the others, then $RUN_AGAIN;\
 if a restore follows, switch this host off, and put its entry back with \`gone: true\`"
  fi
  end_work "$FORMER_PODS"
}
