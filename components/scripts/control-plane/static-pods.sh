# Stops and starts single static pods of a control plane. Its other pods keep running.
# Uses control-plane/control-plane-files.sh (install_files), control-plane/running-pods.sh (refuse_second_manifests).
# Uses etcd/etcdctl.sh (serves), failover/failover-server.sh (end_blind_controller_manager, stand_in_for_kubelet).
# Uses lib/commands.sh (run_logged), lib/lib.sh (die), lib/wait.sh (wait_until), node/node.sh (api_answers).
# Uses node/restart-kubelet.sh (start_kubelet).

MANIFESTS=/etc/kubernetes/manifests
# The manifests of stopped static pods are kept here, so they also stay stopped after a reboot.
STOPPED_MANIFESTS=$STATE/stopped-manifests
# While an update replaces static pods, this folder has the last manifests that worked.
FORMER_MANIFESTS=$STATE/former-manifests
# This folder has the wanted manifests until they work.
RENDERED=$STATE/rendered-manifests

# static_pods: prints those of a control plane in the order in which they must end. An API server must not run without its etcd.
static_pods() {
  printf '%s\n' kube-apiserver kube-controller-manager kube-scheduler
  [[ $ETCD_TOPOLOGY != stacked ]] || echo etcd
}

# works NAME: does this static pod serve?
works() {
  case $1 in
    etcd) serves "${ADDRESS:?}" ;;
    kube-apiserver) api_answers "$ADDRESS:6443" /readyz ;;
    kube-controller-manager) is_healthy "$1" 10257 ;;
    kube-scheduler) is_healthy "$1" 10259 ;;
  esac
}

# is_healthy NAME PORT: asks a static pod at the address at which the kubelet checks it.
is_healthy() {
  local address
  address=$(sed -n 's/^ *host: //p' "$MANIFESTS/$1.yaml" | head -n 1)
  [[ $(curl -sk -o /dev/null -m 3 -w '%{http_code}' "https://${address:-127.0.0.1}:$2/healthz") == 200 ]]
}

# stop_stacked_etcd: also stops the API server, which needs it.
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

# start_static_pods NAME...: starts those of them that were stopped.
start_static_pods() {
  without_kubelet restore_manifests "$@"
}

restore_manifests() {
  local name
  for name; do move_manifest "$name" "$STOPPED_MANIFESTS" "$MANIFESTS"; done
}

# move_manifest NAME FROM TO: between two file systems, mv deletes the original while its copy is only in the page cache.
move_manifest() {
  [[ -f $2/$1.yaml ]] || return 0
  mv -f "$2/$1.yaml" "$3/"
  sync "$3/$1.yaml"
}

# replace_static_pods FOLDER NAME...: gives them the manifests and files of this folder, each as a whole. Nothing ends before all
# replacements are on the disk. The kubelet ignores a manifest whose name begins with a dot.
replace_static_pods() {
  local name
  for name in "${@:2}"; do
    run_logged install -m 0600 "$1/$name.yaml" "$MANIFESTS/.$name.new"
    run_logged sync -d "$MANIFESTS/.$name.new"
  done
  # The API server ends first, or a load balancer would lead clients to it for some seconds while it has no etcd.
  if [[ " $* " == *" etcd "* ]]; then end_containers kube-apiserver; fi
  for name in "${@:2}"; do end_containers "$name"; done
  install_files "$1/files"
  for name in "${@:2}"; do run_logged mv -f "$MANIFESTS/.$name.new" "$MANIFESTS/$name.yaml"; done
}

# without_kubelet COMMAND...: stops the kubelet while the command runs. So nothing starts ended containers again, and the new kubelet does
# not wait for old pods. The kubelet runs again however this step ends: if the step is killed, a timer of systemd starts it.
without_kubelet() {
  local unit=kubeadm-ha-start-kubelet stand_in=''
  trap 'systemctl start kubelet' EXIT
  # A step that was killed may have left its timer.
  systemctl stop "$unit.timer" >>"$LOG" 2>&1 || true
  systemd-run --quiet --collect --unit="$unit" --on-active=3min systemctl start kubelet >>"$LOG" 2>&1 || true
  run_logged systemctl stop kubelet
  if [[ -f $CHOSEN_SERVER || -n ${FAILOVER_SERVER:-} ]]; then
    stand_in_for_kubelet &>/dev/null &
    stand_in=$!
  fi
  "$@"
  end_blind_controller_manager
  start_kubelet start
  [[ -z $stand_in ]] || kill "$stand_in" 2>/dev/null || true
  trap - EXIT
  systemctl stop "$unit.timer" >>"$LOG" 2>&1 || true
}

# end_containers NAME: ends the containers with this name in kube-system's pods. They are killed after ten seconds, because an API server
# with open watches would take a minute. Only those that ran at the beginning count, because a running kubelet may have started new ones by
# then.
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

# end_tasks SIGNAL CONTAINER...
end_tasks() {
  local container
  for container in "${@:2}"; do ctr -n k8s.io tasks kill --signal "$1" "$container" >>"$LOG" 2>&1 || true; done
}

# have_ended CONTAINER...
have_ended() {
  local tasks
  tasks=$(running_tasks) && ! grep -qxF "$(printf '%s\n' "$@")" <<<"$tasks"
}

# running_containers NAME: fails if containerd does not answer. A name with slashes is NAMESPACE/POD/CONTAINER.
running_containers() {
  local containers tasks label='labels."io.kubernetes' namespace=kube-system pod='' name=$1
  [[ $1 != */* ]] || IFS=/ read -r namespace pod name <<<"$1"
  containers=$(ctr -n k8s.io containers ls -q \
    "$label.pod.namespace\"==$namespace,${pod:+$label.pod.name\"==$pod,}$label.container.name\"==$name" 2>>"$LOG") || return 1
  tasks=$(running_tasks) || return 1
  [[ -z $tasks ]] || grep -xF "$tasks" <<<"$containers" || true
}

running_tasks() {
  ctr -n k8s.io tasks ls 2>>"$LOG" | awk '$3 == "RUNNING" { print $1 }'
}
