# Checks that the pods of the setting staticPods work after a change, and puts their previous files back if the change has broken the pods
# or the API's endpoint. A pod such as kube-vip may serve that endpoint, and the last functions let it do so during `kubeadm init`.
# Uses api/kube.sh (api_answers, kube), control-plane/static-pods.sh (running_containers, without_kubelet).
# Uses control-plane/user-pods.sh (PRESENT_PODS, USER_PODS, WANTED_PODS, copy_below, install_user_pods, parts_in, pods_in, put_pod_file).
# Uses control-plane/user-pods.sh (replace_user_pods), lib/commands.sh (RUN_AGAIN, run_logged), lib/fault.sh (FAULT, fault).
# Uses lib/files.sh (write_if_changed), lib/flush.sh (end_work, flush_to_disk), lib/lib.sh (LOG, die, note).
# Uses lib/wait.sh (wait_for_output, wait_until).

# While pods change, this directory keeps what a rollback needs:
#   names   the pods that change
#   traces  a copy of PRESENT_PODS
#   paths   the paths that may change
#   files/  a copy of each of these paths that existed
#   served  an empty file, if the API answered at the endpoint before the change
FORMER_PODS=$USER_PODS/former

# keep_former_pods NAMES ENDPOINT: copies the files of these pods into FORMER_PODS. Copies from an interrupted run are older, and stay.
keep_former_pods() {
  local path
  install -d -m 0700 "$FORMER_PODS" "$FORMER_PODS/files"
  touch "$PRESENT_PODS"
  [[ -f $FORMER_PODS/traces ]] || write_if_changed "$FORMER_PODS/traces" 0600 "$(<"$PRESENT_PODS")"
  if api_answers "$2" /readyz; then touch "$FORMER_PODS/served"; fi
  printf '%s\n' "$1" >>"$FORMER_PODS/names"
  # The loop covers the files that these pods have now, and the files that they will get.
  for path in $(parts_in "$PRESENT_PODS" file "$1") $(parts_in "$WANTED_PODS" file "$1"); do
    if grep -qsxF "$path" "$FORMER_PODS/paths"; then continue; fi
    [[ ! -f $path ]] || copy_below "$FORMER_PODS/files" "$path"
    echo "$path" >>"$FORMER_PODS/paths"
  done
  flush_to_disk "$FORMER_PODS"
}

# return_to_former_pods ENDPOINT: rolls back to what keep_former_pods has kept, and then deletes FORMER_PODS.
return_to_former_pods() {
  note "rolling back to the previous static pods"
  without_kubelet replace_user_pods "$(<"$FORMER_PODS/names")" write_former_pod_files
  write_if_changed "$PRESENT_PODS" 0600 "$(<"$FORMER_PODS/traces")"
  # This only gives the endpoint time to return. The caller reports the failure that has led here.
  endpoint_still_answers "$1" || true
  end_work "$FORMER_PODS"
}

# write_former_pod_files: puts each copy back, and deletes the files that did not exist before.
write_former_pod_files() {
  local path copy mode
  for path in $(<"$FORMER_PODS/paths"); do
    copy=$FORMER_PODS/files$path
    if [[ -f $copy ]]; then
      mode=$(stat -c %a "$copy")
      put_pod_file "$path" "$mode" <"$copy"
      run_logged chown --reference="$copy" "$path"
    elif [[ ! -d $path ]]; then
      rm -f "$path"
    fi
  done
}

# endpoint_still_answers ENDPOINT: succeeds if the API answers at the endpoint, or did not before the change either.
endpoint_still_answers() {
  [[ ! -f $FORMER_PODS/served ]] || wait_until 60 "the endpoint" api_answers "$1" /readyz
}

# user_pods_work NAMES: waits until all containers of these pods have stayed up for ten seconds. If they do not, it fails with a FAULT.
user_pods_work() {
  local containers failing
  containers=$(parts_in "$WANTED_PODS" container "$1")
  [[ -n $containers ]] || return 0
  failing=$(wait_for_output 90 "the static pods" containers_stay_up "$containers") && return
  fault "the container $failing of a static pod does not stay up; $(container_logs "$failing")"
}

# containers_stay_up CONTAINERS: succeeds if all of them run for ten seconds, and otherwise prints the first that did not.
containers_stay_up() {
  local container
  local -A ids=()
  for container in $1; do
    if ids[$container]=$(running_containers "$container") && [[ -n ${ids[$container]} ]]; then continue; fi
    echo "$container"
    return 1
  done
  sleep 10
  for container in $1; do
    # A container that has restarted during the sleep has another id.
    [[ $(running_containers "$container") != "${ids[$container]}" ]] || continue
    echo "$container"
    return 1
  done
}

# container_logs NAMESPACE/POD/CONTAINER: copies the end of the container's log into the step's log, because the kubelet deletes logs with
# the pod. It prints a phrase that says where the copy is. The phrase does not quote the log, because the log may contain a secret.
container_logs() {
  local namespace pod container
  IFS=/ read -r namespace pod container <<<"$1"
  if tail -n 20 /var/log/pods/"${namespace}_$pod"_*/"$container"/*.log >>"$LOG" 2>/dev/null; then
    printf 'the end of its output is in %s on this host' "$LOG"
  else
    printf 'it has never started, and journalctl -u kubelet on this host says why'
  fi
}

# start_user_pods: installs and checks the pods on a node that has just joined, and so has no previous pods to return to.
start_user_pods() {
  install_user_pods
  user_pods_work "$(pods_in "$WANTED_PODS")" ||
    die "$FAULT" "correct staticPods in the stack file, or this host's staticPodValues, then $RUN_AGAIN"
}

# with_early_admin_binding KUBEADM-INIT...: runs the command, and gives admin.conf its rights as soon as this host's API server answers.
# This breaks a deadlock: kube-vip needs these rights to serve the endpoint, but some releases of kubeadm grant them through the endpoint.
# Our ClusterRoleBinding has another name than kubeadm's, because kubeadm fails if somebody else creates its binding at the same moment.
with_early_admin_binding() {
  # The loop tries to create the binding until that succeeds or kubeadm has ended. `wait` then returns kubeadm's exit code.
  "$@" &
  while kill -0 $! 2>/dev/null; do
    if kubectl --kubeconfig /etc/kubernetes/super-admin.conf --server "https://${ADDRESS:?}:6443" --request-timeout=5s \
      create clusterrolebinding kubeadm-ha:early-admins --clusterrole=cluster-admin --group=kubeadm:cluster-admins &>/dev/null; then
      break
    fi
    sleep 2
  done
  wait $!
}

# delete_early_admin_binding: deletes our binding after `kubeadm init`, when kubeadm's binding exists. Without pods, ours was never created.
delete_early_admin_binding() {
  has_user_pods || return 0
  run_logged kube delete clusterrolebinding kubeadm-ha:early-admins --ignore-not-found
}

has_user_pods() {
  [[ -n $(pods_in "$WANTED_PODS") ]]
}
