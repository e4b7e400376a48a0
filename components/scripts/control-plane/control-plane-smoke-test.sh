# The smoke test of a control plane node whose static pods an update has replaced. The pods must serve and stay up, and the cluster must be
# able to create and place (schedule) a pod through this API server.
# Uses api/leases.sh (own_lease, wait_for_own_lease), control-plane/failover-server.sh (CHOSEN_SERVER_FILE).
# Uses control-plane/static-pod-rollback.sh (failing_static_pod, last_error, roll_back_manifests_and_die, wait_for_static_pods).
# Uses control-plane/static-pods.sh (running_containers, static_pods, works), host/service-errors.sh (kubelet_error).
# Uses lib/fault.sh (FAULT, fault), lib/paths.sh (KUBELET_CONF), lib/wait.sh (wait_until), smoke-test/check-results.sh (was_skipped).
# Uses smoke-test/check-runner.sh (await_steady_seconds, with_api_server, with_shorter_waits).
# Uses smoke-test/kubelet-smoke-test.sh (check_kubelets_answer).
# Uses smoke-test/test-pods.sh (check_pods_are_placed, component_to_blame, remove_probes, skip_pod_checks_if_refused).

# Whether the cluster created and placed a pod before the change. If not, the smoke test does not demand it afterwards: the change may be a
# repair, and one repaired control plane node may not be enough.
PLACED_PODS_BEFORE=yes
# Whether the API's admission control accepted the test pods before the change. If it did, a refusal afterwards comes from the new settings.
ADMITTED_BEFORE=no
# The static pod that is to blame if the smoke test has failed.
FAILED=''

# check_control_plane_before_change: sets PLACED_PODS_BEFORE and ADMITTED_BEFORE.
check_control_plane_before_change() {
  if ! { works kube-apiserver && with_shorter_waits 30 control_plane_places_pods; }; then PLACED_PODS_BEFORE=no; fi
  was_skipped pods || ADMITTED_BEFORE=yes
}

smoke_test_control_plane_or_roll_back() {
  smoke_test_control_plane || roll_back_manifests_and_die "${FAILED:?}" "$FAULT"
}

# smoke_test_control_plane: runs the smoke test. If a container restarts during the test, the test runs a second time, because the restart
# may have nothing to do with the update. For example, a leader exits if its API server was unavailable for too long.
smoke_test_control_plane() {
  local _ begin containers_before
  for _ in first second; do
    if ! wait_for_static_pods; then
      FAILED=$(failing_static_pod)
      # If no pod fails any more, the pod has recovered at the last moment, and the test goes on.
      [[ -z $FAILED ]] || fault "$(last_error "$FAILED")" || return 1
    fi
    begin=$SECONDS containers_before=$(static_containers)
    if [[ $PLACED_PODS_BEFORE == yes ]]; then check_control_plane_serves || return 1; fi
    # No container may change within ten seconds of `begin`. FAILED becomes the first pod whose container has changed or is missing.
    # `NF > 1` drops the pods without a container from the new list, so that they never count as unchanged.
    await_steady_seconds "$begin"
    FAILED=$(grep -vxF "$(static_containers | awk 'NF > 1')" <<<"$containers_before" | awk '{ print $1; exit }') || true
    [[ -n $FAILED ]] || return 0
  done
  fault "it does not stay up: $(last_error "$FAILED")"
}

# check_control_plane_serves: checks that pods are placed, and that the kubelet can use this API server. The kubelet shows that by renewing
# its node's Lease.
check_control_plane_serves() {
  local lease
  lease=$(own_lease)
  if ! control_plane_places_pods; then
    FAILED=$(component_to_blame "$FAULT")
    fault "$FAULT; $(last_error "$FAILED")" || return 1
  fi
  FAILED=kube-apiserver
  wait_for_own_lease 60 "$lease" || fault "the kubelet cannot use it: $(kubelet_error)" || return 1
  # CHOSEN_SERVER_FILE only exists with the setting `failover: fast`. The kubelet may then have renewed its lease at another API server,
  # so this API server is asked directly.
  [[ -f $CHOSEN_SERVER_FILE ]] || return 0
  wait_until 30 "the kubelet's access" admits_kubelet ||
    fault "the kubelet cannot use it: $(admits_kubelet 2>&1 | tail -n 1 | cut -c 1-400)"
}

# admits_kubelet: succeeds if this host's API server accepts the kubelet's credential.
admits_kubelet() {
  kubectl --kubeconfig "$KUBELET_CONF" "--server=https://$ADDRESS:6443" --request-timeout=10s -n kube-node-lease get lease "$HOST_NAME"
}

# control_plane_places_pods: checks through this host's API server that a pod is created and placed, and that the kubelet is reached.
control_plane_places_pods() {
  local result=1
  if test_pod_is_placed_or_excused && with_api_server "$ADDRESS" check_kubelets_answer "$HOST_NAME"; then result=0; fi
  remove_probes
  return "$result"
}

# test_pod_is_placed_or_excused: succeeds if a test pod is placed on this node. It also succeeds if admission refuses the test pod, and has
# refused it before the change, too.
test_pod_is_placed_or_excused() {
  if with_api_server "$ADDRESS" check_pods_are_placed "$HOST_NAME"; then return 0; fi
  [[ $ADMITTED_BEFORE == no ]] && skip_pod_checks_if_refused
}

# static_containers: prints a line for each static pod, with its name and the id of its container. If containerd does not answer, the id is
# missing, which counts as a component that does not run.
static_containers() {
  local name
  for name in $(static_pods); do printf '%s %s\n' "$name" "$(running_containers "$name" | xargs || true)"; done
}
