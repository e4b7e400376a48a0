# Stops the services of a host that the roster has dropped. The units of the step watch-roster start this step.
# Uses control-plane/static-pods.sh (end_tasks, have_ended, move_manifest, running_tasks), control-plane/user-pods.sh (end_all_user_pods).
# Uses lib/commands.sh (attempt), lib/lib.sh (WITHOUT_LOCK, note, owner), lib/paths.sh (MANIFESTS, STOPPED_MANIFESTS).
# Uses lib/wait.sh (wait_until), roster/roster.sh (SERVICES_STOPPED, STOOD_DOWN), roster/standing-down.sh (watched_services).
: "${HOST_NAME:?}"

# At a boot, the step that holds the host's lock may be waiting for a service, which waits for this step.
export WITHOUT_LOCK=yes

main() {
  local service
  note "standing down ($(<"$STOOD_DOWN")): the cluster has gone on without this host"
  # At a boot, this cancels the starts that wait for this step.
  for service in $(watched_services); do attempt systemctl stop "$service"; done
  if [[ $(owner) == *" control-plane" ]]; then
    if systemctl is-active -q containerd; then end_all_pods; fi
    hold_stacked_member
  fi
  : >"$SERVICES_STOPPED"
}

# end_all_pods: ends the node's containers, which outlive the kubelet, and drops the virtual IPs of the user's static pods.
end_all_pods() {
  local running containers
  running=$(running_tasks)
  if [[ -n $running ]]; then
    mapfile -t containers <<<"$running"
    end_tasks SIGTERM "${containers[@]}"
    wait_until 10 "the containers to end" have_ended "${containers[@]}" || end_tasks SIGKILL "${containers[@]}"
  fi
  end_all_user_pods
}

# hold_stacked_member: keeps the kubelet from starting the member when the host is taken back. Two such members would form a quorum with
# the old data. The member starts when it joins again.
hold_stacked_member() {
  [[ -f $MANIFESTS/etcd.yaml ]] || return 0
  install -d -m 0700 "$STOPPED_MANIFESTS"
  move_manifest kube-apiserver "$MANIFESTS" "$STOPPED_MANIFESTS"
  move_manifest etcd "$MANIFESTS" "$STOPPED_MANIFESTS"
}
