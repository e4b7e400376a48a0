# Applies the remedies of `kubeadm-ha repair` that no step of a run has, in the order of REMEDIES. It prints a line `aside DIRECTORY` for
# the files that it has put aside.
# - `restart:NAME` restarts a service or a static pod unless it works.
# - `end` ends the repair.
# - Each other remedy NAME has a function repair_NAME, and may have a safety check guard_NAME. With ONLY_CHECK, only those checks run.
# Each remedy checks its conditions again on the host, because the user may have waited long at the command's question.
# MEMBERS lists the hosts with an etcd member, and is empty if this host has none. The second line of parameters is for a node that joins
# again (repair-kubelet.sh), and the third for downloading a damaged binary's package (binaries.sh).
# Uses control-plane/static-pods.sh (end_containers, without_kubelet, works), etcd/etcdctl.sh (serves).
# Uses host/host-readings.sh (keepalived_in_fault), lib/commands.sh (attempt, unmask), lib/files.sh (write_file, write_if_changed).
# Uses lib/flush.sh (end_work, mark_done), lib/lib.sh (note), node/node-baseline.sh (undo_kubelet_edits), repair/aside.sh (report_aside).
# Uses repair/diagnose-host.sh (load_balancer_works), repair/diagnose-node.sh (containerd_works).
: "${HOST_NAME:?}" "${ROLE:?}" "${ADDRESS:?}" "${MEMBERS?}" "${REMEDIES?}" "${ONLY_CHECK:=}"
: "${JOIN_KUBECONFIG:=}" "${JOIN_CONFIG:=}" "${PATCHES:=}" "${KUBEADM_CONFIG:=}"
: "${APT_SOURCE:=}" "${KUBERNETES_REPOSITORY:=}" "${KUBELET_REPOSITORY:=}" "${PROXY_EXCEPTIONS:=}"

# The checks alone do not take the host's lock. A control plane node with a member has a stacked etcd. RUN_AGAIN ends the errors' advice.
export WITHOUT_LOCK=$ONLY_CHECK ETCD_TOPOLOGY=${MEMBERS:+stacked} RUN_AGAIN="run \`kubeadm-ha repair $HOST_NAME\` again"

main() {
  local remedy
  for remedy in $REMEDIES; do
    case $remedy in containerd | etcd) "guard_$remedy" ;; esac
  done
  [[ -z $ONLY_CHECK ]] || return 0
  [[ -f $REPAIR ]] || write_file "$REPAIR" 0600 </dev/null
  for remedy in $REMEDIES; do
    note "remedy: $remedy"
    case $remedy in
      restart:*) restart_part "${remedy#*:}" ;;
      end) end_repair ;;
      *) apply_remedy "$remedy" ;;
    esac
  done
}

# end_repair: removes the repair's marker, and the join credential that the step `certificates` has brought, which no member may keep.
end_repair() {
  rm -f "$STATE/join.conf"
  end_work "$REPAIR"
  report_aside
}

# apply_remedy NAME: runs repair_NAME. An interrupted remedy may leave a state that no diagnosis recognizes, so the file REPAIR names the
# remedy until it has ended.
apply_remedy() {
  local others
  others=$(grep -vxF "$1" "$REPAIR") || true
  write_if_changed "$REPAIR" 0600 "${others:+$others$'\n'}$1"
  "repair_${1//-/_}"
  mark_done "$REPAIR" "$others"
}

# restart_part NAME: restarts a service or a static pod. It does not fail if the part does not start, because the next diagnosis says why.
restart_part() {
  case $1 in
    containerd) containerd_works || restart_service containerd ;;
    kubelet)
      # undo_kubelet_edits puts back the kubelet's files that somebody has changed. With OPEN_FILES=0 it leaves containerd's limit alone.
      OPEN_FILES=0 undo_kubelet_edits
      restart_service kubelet
      ;;
    haproxy | nginx) load_balancer_works "$1" || restart_service "$1" ;;
    # Only the step configure-load-balancer starts a stopped keepalived, because that must not take the virtual IP from another host.
    keepalived) if systemctl is-active -q keepalived && keepalived_in_fault; then restart_service keepalived; fi ;;
    *)
      # NAME is etcd or a static pod of the control plane.
      if [[ $ROLE == etcd ]]; then
        serves "$ADDRESS" || restart_service etcd
      elif ! works "$1"; then
        # A new kubelet starts a container at once, and does not wait for minutes after its crashes.
        without_kubelet end_static_pod "$1"
      fi
      ;;
  esac
}

# end_static_pod NAME: ends the pod's containers. The API server ends before etcd: without its member it accepts requests and never answers,
# which delays a new kubelet by minutes.
end_static_pod() {
  [[ $1 != etcd ]] || end_containers kube-apiserver
  end_containers "$1"
}

# restart_service NAME: unmasks and restarts the service. It does not wait for etcd, whose service is only ready once etcd has quorum.
restart_service() {
  unmask "$1.service"
  attempt systemctl reset-failed "$1"
  # A process that is frozen would not end before its unit's time limit.
  attempt systemctl kill --kill-who=main --signal=CONT "$1"
  if [[ $1 == etcd ]]; then attempt systemctl restart --no-block etcd; else attempt systemctl restart "$1"; fi
}
