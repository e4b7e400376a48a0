# Rolls back a failed change of a control plane node's static pods. Before an update replaces the manifests in MANIFESTS, it copies them to
# the directory FORMER_MANIFESTS, together with the files that the pods read (USED_FILES). If the new pods fail, the copies are put back.
# Uses control-plane/control-plane-files.sh (USED_FILES).
# Uses control-plane/failover-server.sh (CHOSEN_SERVER_FILE, point_controller_manager_here).
# Uses control-plane/static-pods.sh (replace_static_pods, static_pods, without_kubelet, works), lib/commands.sh (RUN_AGAIN, run_logged).
# Uses lib/files.sh (write_file), lib/flush.sh (end_work, flush_to_disk), lib/lib.sh (LOG, die, note).
# Uses lib/paths.sh (FORMER_MANIFESTS, MANIFESTS), lib/versions.sh (later_minor), lib/wait.sh (wait_until).
# Uses node/node-baseline.sh (refresh_baseline_copies).

# save_former_manifests NAME...: copies the manifests of these pods, and USED_FILES. Copies from an interrupted run are not overwritten,
# because they are the last that worked.
save_former_manifests() {
  local name
  install -d -m 0700 "$FORMER_MANIFESTS" "$USED_FILES"
  [[ -d $FORMER_MANIFESTS/files ]] || run_logged cp -a "$USED_FILES" "$FORMER_MANIFESTS/files"
  for name; do
    if [[ -f $MANIFESTS/$name.yaml && ! -f $FORMER_MANIFESTS/$name.yaml ]]; then
      write_file "$FORMER_MANIFESTS/$name.yaml" 0600 <"$MANIFESTS/$name.yaml" || true
    fi
  done
  flush_to_disk "$FORMER_MANIFESTS"
}

# roll_back_manifests_and_die FAILED-POD ERROR: puts the previous manifests back, and ends the step with this error.
roll_back_manifests_and_die() {
  local failed=$1 said=$2
  note "$failed does not work with the new settings; rolling back to the previous ones"
  replace_with_former_manifests "$failed"
  wait_for_static_pods ||
    die "$failed does not work, neither with the new settings nor with the previous ones: $said" \
      "see /var/log/pods/kube-system_$failed-$HOST_NAME*; the next control planes were not changed"
  # If another pod has failed, etcd was not rolled back, and works with its new manifest. The baseline must get that manifest, or a later
  # update would take it for a manual change.
  if [[ -f $FORMER_MANIFESTS/etcd.yaml && $failed != etcd ]]; then refresh_baseline_copies "$MANIFESTS/etcd.yaml"; fi
  end_work "$FORMER_MANIFESTS"
  die "$failed does not work with the new settings: $said" \
    "correct kubernetes in the stack file, or this node's own settings, then $RUN_AGAIN;\
 this control plane node has its previous settings back, and the next ones were not changed"
}

# replace_with_former_manifests FAILED-POD: puts the previous manifests back. etcd keeps its new manifest unless etcd itself has failed,
# because an older etcd may not be able to read the data.
replace_with_former_manifests() {
  local failed=$1 name previous_version names=()
  for name in $(static_pods); do
    if [[ $name == etcd && $failed != etcd ]]; then continue; fi
    if [[ -f $FORMER_MANIFESTS/$name.yaml ]]; then names+=("$name"); fi
  done
  # A controller manager must not be newer than the API server that it uses. With `failover: fast` (CHOSEN_SERVER_FILE exists), it may use
  # any node's server, through the load balancer. If a downgrade to KUBERNETES_VERSION has failed here, this node gets its newer version
  # back, but other nodes may be downgraded already. So the controller manager is then pointed at this node's API server.
  previous_version=$(sed -n 's/^ *image: .*kube-controller-manager:v//p' "$FORMER_MANIFESTS/kube-controller-manager.yaml" 2>/dev/null) || true
  if [[ -f $CHOSEN_SERVER_FILE ]] && later_minor "$previous_version" "$KUBERNETES_VERSION"; then point_controller_manager_here; fi
  without_kubelet replace_static_pods "$FORMER_MANIFESTS" "${names[@]}"
}

# wait_for_static_pods: waits until all static pods work. etcd gets extra time, because it takes minutes to load gigabytes of data.
wait_for_static_pods() {
  [[ $ETCD_TOPOLOGY != stacked ]] || wait_until 300 "etcd" works etcd || return 1
  wait_until 150 "the static pods" static_pods_work
}

static_pods_work() {
  [[ -z $(failing_static_pod) ]]
}

# failing_static_pod: prints the name of the first static pod that fails its health check. A stacked etcd is checked first and the API
# server next, because the others need them. static_pods lists etcd last, so the loop puts it in front once more.
failing_static_pod() {
  local name
  for name in $(static_pods | sed -n '/^etcd$/p') $(static_pods); do
    works "$name" || {
      printf '%s' "$name"
      return
    }
  done
}

# last_error NAME: prints the last error that a static pod has logged since it got its manifest, or else why the kubelet cannot start it.
last_error() {
  local logs line
  # find selects the three newest log files that were written after the manifest. cut removes the three columns that containerd puts in
  # front of each line. grep matches the errors of klog (E0104 …, F0104 …) and of etcd's JSON, and lines that begin with
  # `error` or `panic`.
  mapfile -t logs < <(find /var/log/pods -path "*/kube-system_$1-$HOST_NAME""_*/$1/*.log" -newer "$MANIFESTS/$1.yaml" -printf '%T@ %p\n' \
    2>>"$LOG" | sort -n | cut -d ' ' -f 2- | tail -n 3)
  line=$({ ((${#logs[@]} == 0)) || cat "${logs[@]}"; } | cut -d ' ' -f 4- | grep -E '^(Error|error|panic|[EF][0-9]{4} )|"level":"(error|fatal|panic)"' |
    tail -n 1 | cut -c 1-400) || true
  if [[ -z $line ]]; then
    line=$(journalctl -u kubelet -n 1000 -o cat --no-pager 2>>"$LOG" | grep -E "^E.*kube-system/$1-" | tail -n 1 | cut -c 1-400) || true
  fi
  printf '%s' "${line:-it has reported no error}"
}
