# Stops, starts and replaces chosen static pods of kubeadm on a control plane node, such as etcd. The node's other pods keep running.
# Uses api/kube.sh (api_answers), control-plane/control-plane-files.sh (WANTED_FILES, install_files).
# Uses control-plane/failover-server.sh (CHOSEN_SERVER_FILE, end_cut_off_controller_manager, stand_in_for_kubelet).
# Uses control-plane/running-pods.sh (refuse_second_manifests), etcd/etcdctl.sh (serves), lib/commands.sh (RUN_AGAIN, run_logged).
# Uses lib/lib.sh (LOG, STATE, die), lib/paths.sh (MANIFESTS, STOPPED_MANIFESTS), lib/wait.sh (wait_until).
# Uses node/restart-kubelet.sh (start_kubelet).
# Reads the parameters FAILOVER_SERVER.

# An update renders the new manifests into this directory. They stay there until their pods work.
RENDERED=$STATE/rendered-manifests

# static_pods: prints the names of kubeadm's static pods in the order in which they must end. An API server must not run without its etcd.
static_pods() {
  printf '%s\n' kube-apiserver kube-controller-manager kube-scheduler
  [[ $ETCD_TOPOLOGY != stacked ]] || echo etcd
}

# works NAME: succeeds if this static pod passes its health check.
works() {
  case $1 in
    etcd) serves "${ADDRESS:?}" ;;
    kube-apiserver) api_answers "$ADDRESS:6443" /readyz ;;
    kube-controller-manager) is_healthy "$1" 10257 ;;
    kube-scheduler) is_healthy "$1" 10259 ;;
  esac
}

# is_healthy NAME PORT: asks a static pod's /healthz. The address comes from the probes in the pod's manifest.
is_healthy() {
  local address
  address=$(sed -n 's/^ *host: //p' "$MANIFESTS/$1.yaml" | head -n 1)
  [[ $(curl -sk -o /dev/null -m 3 -w '%{http_code}' "https://${address:-127.0.0.1}:$2/healthz") == 200 ]]
}

# stop_stacked_etcd: stops this node's etcd member, and the API server that needs it.
stop_stacked_etcd() {
  refuse_second_manifests
  install -d -m 0700 "$STOPPED_MANIFESTS"
  without_kubelet stop_static_pods kube-apiserver etcd
}

stop_static_pods() {
  local name
  for name; do
    move_manifest "$name" "$MANIFESTS" "$STOPPED_MANIFESTS"
    end_containers "$name"
  done
}

# start_static_pods NAME...: starts those of these static pods that stop_static_pods has stopped.
start_static_pods() {
  without_kubelet restore_manifests "$@"
}

restore_manifests() {
  local name
  for name; do move_manifest "$name" "$STOPPED_MANIFESTS" "$MANIFESTS"; done
}

# move_manifest NAME FROM TO: moves a manifest, if it exists, and flushes it to the disk. Without the flush, a power loss could lose the
# manifest: between two file systems, mv deletes the original while the copy is only in the page cache.
move_manifest() {
  [[ -f $2/$1.yaml ]] || return 0
  mv -f "$2/$1.yaml" "$3/"
  sync -d "$3/$1.yaml" "$3"
}

# add_wanted_files_to_rendered: copies WANTED_FILES to where replace_static_pods expects them. These are the files that the static pods
# read, such as an audit policy, as the stack file wants them.
add_wanted_files_to_rendered() {
  run_logged cp -a "$WANTED_FILES" "$RENDERED/files"
}

# replace_static_pods DIRECTORY NAME...: ends these pods, and installs DIRECTORY/NAME.yaml and DIRECTORY/files for them. No pod ends before
# all new manifests are on the disk. They are first copied under names that begin with a dot, which the kubelet ignores, and renamed last.
replace_static_pods() {
  local name
  for name in "${@:2}"; do
    run_logged install -m 0600 "$1/$name.yaml" "$MANIFESTS/.$name.new"
    run_logged sync -d "$MANIFESTS/.$name.new"
  done
  # If etcd is replaced, the API server ends first. Otherwise a load balancer would send it clients for some seconds while it has no etcd.
  if [[ " $* " == *" etcd "* ]]; then end_containers kube-apiserver; fi
  for name in "${@:2}"; do end_containers "$name"; done
  install_files "$1/files"
  for name in "${@:2}"; do run_logged mv -f "$MANIFESTS/.$name.new" "$MANIFESTS/$name.yaml"; done
}

# without_kubelet COMMAND...: stops the kubelet while the command runs. So nothing restarts the containers that the command ends, and the
# new kubelet does not wait for old pods. The kubelet runs again however this step ends: if the step is killed, a systemd timer starts it.
without_kubelet() {
  local unit=kubeadm-ha-start-kubelet stand_in=''
  trap 'systemctl start kubelet' EXIT
  # A step that was killed may have left its timer.
  systemctl stop "$unit.timer" >>"$LOG" 2>&1 || true
  systemd-run --quiet --collect --unit="$unit" --on-active=3min systemctl start kubelet >>"$LOG" 2>&1 || true
  run_logged systemctl stop kubelet
  # With `failover: fast`, a node without a kubelet soon counts as dead. So a background job renews the node's Lease in the kubelet's place.
  # CHOSEN_SERVER_FILE exists on a node that has that setting. The parameter FAILOVER_SERVER covers the run that first applies the setting.
  if [[ -f $CHOSEN_SERVER_FILE || -n ${FAILOVER_SERVER:-} ]]; then
    stand_in_for_kubelet &>/dev/null &
    stand_in=$!
  fi
  "$@"
  end_cut_off_controller_manager
  start_kubelet start
  [[ -z $stand_in ]] || kill "$stand_in" 2>/dev/null || true
  trap - EXIT
  systemctl stop "$unit.timer" >>"$LOG" 2>&1 || true
}

# end_containers NAME: ends the containers with this name in kube-system's pods. They are killed after ten seconds, because an API server
# with open watches would take a minute. The list is made once, so a container that a running kubelet starts meanwhile is left alone.
end_containers() {
  local running containers
  running=$(running_containers "$1") || die "containerd does not answer" "see journalctl -u containerd, restart it, then $RUN_AGAIN"
  [[ -n $running ]] || return 0
  mapfile -t containers <<<"$running"
  end_tasks SIGTERM "${containers[@]}"
  wait_until 10 "$1 to end" have_ended "${containers[@]}" && return
  end_tasks SIGKILL "${containers[@]}"
  wait_until 20 "$1 to end" have_ended "${containers[@]}" || die "$1 does not end" "ctr -n k8s.io tasks ls; restart this host"
}

# end_tasks SIGNAL CONTAINER...: sends the signal to each container.
end_tasks() {
  local container
  for container in "${@:2}"; do ctr -n k8s.io tasks kill --signal "$1" "$container" >>"$LOG" 2>&1 || true; done
}

# have_ended CONTAINER...: succeeds if none of these containers runs.
have_ended() {
  local tasks
  tasks=$(running_tasks) && ! grep -qxF "$(printf '%s\n' "$@")" <<<"$tasks"
}

# running_containers NAME: prints the ids of the running containers with this name, and fails if containerd does not answer. NAME is a
# container in kube-system, or NAMESPACE/POD/CONTAINER.
running_containers() {
  local containers tasks label='labels."io.kubernetes' namespace=kube-system pod='' name=$1
  [[ $1 != */* ]] || IFS=/ read -r namespace pod name <<<"$1"
  # `label` opens a double quote, which each use closes. So a filter reads: labels."io.kubernetes.pod.namespace"==kube-system
  containers=$(ctr -n k8s.io containers ls -q \
    "$label.pod.namespace\"==$namespace,${pod:+$label.pod.name\"==$pod,}$label.container.name\"==$name" 2>>"$LOG") || return 1
  tasks=$(running_tasks) || return 1
  # This keeps the containers that have a running task.
  [[ -z $tasks ]] || grep -xF "$tasks" <<<"$containers" || true
}

# running_tasks: prints the ids of all running containers of Kubernetes. In containerd, a task is a container's process, with the same id.
running_tasks() {
  ctr -n k8s.io tasks ls 2>>"$LOG" | awk '$3 == "RUNNING" { print $1 }'
}
