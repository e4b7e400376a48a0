#!/usr/bin/bash
# systemctl and ctr on a node: a kubelet, and the containers of its static pods.
#   /host/name, /host/address     the node's
#   /host/kubelet                 the kubelet runs, with this configuration
#   /host/packages/NAME           an installed version
#   /host/pods/NAME               a static pod's running container: its manifest. /host/ids/NAME: its id
#   /host/stuck/NAME              the manifest with which its containers start, whatever its file says
#   /host/images                  what containerd lists for an image
#   /host/started                 the static pods whose containers were started, a name a line
# A component whose manifest has `--broken=TEXT` logs that and does not work. So does a kubelet with `broken: TEXT` in its configuration.
# With the argument `--broken=TEXT`, a kubelet does not work either, nor in the version 1.37.13. With `late: TEXT` it ends after some seconds,
# and with another `cpuManagerPolicy` than in its checkpoint at once; it renews its lease first. A static pod with `--flaps` starts again and again.
#   /host/containerd              the configuration that containerd has started with. With `broken` it has no CRI
#   /host/open-files              the limit in containerd's own unit
#   /host/journal                 the kubelet's errors
set -euo pipefail

name=$(</host/name)
address=$(</host/address)
shopt -s nullglob

# port NAME: sets `port` to the file that lets a component answer (curl.sh, etcdctl.sh).
port() {
  case $1 in
    kube-apiserver) port=/cluster/api/$address:6443 ;;
    kube-controller-manager) port=/cluster/others/127.0.0.1:10257 ;;
    kube-scheduler) port=/cluster/others/127.0.0.1:10259 ;;
    etcd) port=/etcd/up/$address ;;
    *) port='' ;;
  esac
}

start_pod() {
  local log broken='' started
  end_pod "$1"
  show "/etc/kubernetes/manifests/$1.yaml" >"/host/pods/$1"
  echo "$1" >>/host/started
  mapfile started </host/started
  echo "$1-${#started[@]}" >"/host/ids/$1"
  ! holds "/host/pods/$1" '- --broken=' || broken=$(sed -n 's/^ *- --broken=//p' "/host/pods/$1")
  if [[ -z $broken ]]; then
    folder "${port%/*}"
    echo 200 >"$port"
  else
    log=/var/log/pods/kube-system_$1-${name}_uid/$1
    mkdir -p "$log"
    printf '2026-12-18T00:00:00Z stderr F %s\n' "Usage:" "Error: $broken" "See --help" >"$log/0.log"
  fi
}

end_pod() {
  port "$1"
  rm -f "/host/pods/$1" "/host/ids/$1" "$port"
}

# sync_pods: a kubelet that runs starts what is missing, and replaces what has changed.
sync_pods() {
  local manifest pod
  [[ -e /host/kubelet ]] || return 0
  for manifest in /etc/kubernetes/manifests/*.yaml; do
    pod=${manifest##*/}
    pod=${pod%.yaml}
    [[ -e /host/pods/$pod && $(<"$manifest") == "$(<"/host/pods/$pod")" ]] || start_pod "$pod"
  done
}

start_kubelet() {
  local program=/host/packages/kubelet policy checkpoint=/var/lib/kubelet/cpu_manager_state
  show /var/lib/kubelet/config.yaml >/host/kubelet
  rm -f /host/looks /host/crashes
  sed -nE 's/^(broken|late): /E1218 /p' /var/lib/kubelet/config.yaml >/host/journal
  [[ ! -e /etc/systemd/system/kubelet.service.d/kubeadm-ha-former.conf ]] || program=/usr/local/lib/kubeadm-ha/former-kubelet/kubelet
  if grep -qE '^broken: |--broken=|^1.37.13$' /var/lib/kubelet/config.yaml /etc/default/kubelet "$program"; then
    rm -f "/cluster/alive/$name"
    touch /host/crashes
    return
  fi
  echo 0 >"/cluster/alive/$name"
  printf 'v%s' "$(<"$program")" >"/cluster/nodes/$name/version"
  field policy cpuManagerPolicy "$(</host/kubelet)"
  [[ -e $checkpoint ]] || echo "$policy" >"$checkpoint"
  if [[ $(<"$checkpoint") != "$policy" ]]; then
    echo 'E1218 "Failed to start ContainerManager" err="could not restore state from checkpoint"' >/host/journal
    touch /host/crashes
  fi
  sync_pods
}

kubelet_state() {
  echo >>/host/looks
  if holds /var/lib/kubelet/config.yaml 'late: ' && (($(wc -l </host/looks) > 3)); then touch /host/crashes; fi
  if [[ -e /host/crashes ]]; then echo ActiveState=activating; else echo ActiveState=active; fi
}

case "${0##*/} $*" in
  'systemctl start kubelet') [[ -e /host/kubelet ]] || start_kubelet ;;
  'systemctl restart kubelet') start_kubelet ;;
  'systemctl stop kubelet') rm -f /host/kubelet ;;
  'systemctl show --property=ActiveState,InvocationID kubelet') kubelet_state ;;
  'systemctl show --property=ActiveState,InvocationID containerd') echo ActiveState=active ;;
  'systemctl show --property=LimitNOFILESoft --value containerd') show /host/open-files ;;
  'systemctl restart containerd') cp /etc/containerd/config.toml /host/containerd ;;
  'systemctl '*) ;;
  'ctr --connect-timeout 2s plugins ls') holds /host/containerd broken || echo 'io.containerd.grpc.v1 cri linux/amd64 ok' ;;
  'ctr -n k8s.io containers ls -q labels."io.kubernetes.pod.name"=='*) ;;
  'ctr -n k8s.io containers ls -q labels."io.kubernetes.pod.namespace"==kube-system,'*)
    pod=${!#}
    pod=${pod##*==}
    if holds "/host/pods/$pod" --flaps; then start_pod "$pod"; fi
    # A container that has ended is listed, too.
    echo "$pod-0"
    show "/host/ids/$pod"
    ;;
  'ctr -n k8s.io containers info '*)
    pod=${!#}
    pod=${pod%-*}
    if [[ -e /host/stuck/$pod ]]; then pod=/host/stuck/$pod; else pod=/host/pods/$pod; fi
    jq -Rs '{Image: capture("image: (?<name>.*)").name, Spec: {process: {args: [scan("- (--.*)")[]]}}}' <"$pod"
    ;;
  'ctr -n k8s.io images ls name=='*) echo 'REF TYPE DIGEST' && show /host/images ;;
  'ctr -n k8s.io tasks ls')
    echo 'TASK PID STATUS'
    for id in /host/ids/*; do echo "$(<"$id") 4711 RUNNING"; done
    ;;
  'ctr -n k8s.io tasks kill --signal SIG'*)
    for id in /host/ids/*; do [[ $(<"$id") != "${*: -1}" ]] || end_pod "${id##*/}"; done
    sync_pods
    ;;
  *)
    echo "unexpected call: ${0##*/} $*" >&2
    exit 97
    ;;
esac
