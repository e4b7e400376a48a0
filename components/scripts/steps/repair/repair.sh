# Applies remedies on one host, for `kubeadm-ha repair`. The command has diagnosed the host, and has chosen the remedies. This step has
# those that no step of `pulumi up` can apply. REMEDIES lists them in their order:
# - `restart:NAME` restarts a service or a static pod.
# - `end` ends the repair, and prints a line `aside DIRECTORY` for the damaged files that were moved away instead of being deleted.
# - Each other remedy NAME has a function repair_NAME in scripts/repair/. The remedies `containerd` and `etcd` also have a safety check,
#   guard_NAME. With ONLY_CHECK, only those checks run.
# Each remedy checks its conditions again, because the user may have taken long to confirm the repair.
# MEMBERS lists the hosts with an etcd member, and is empty if this host has none. JOIN_KUBECONFIG, JOIN_CONFIG, PATCHES and KUBEADM_CONFIG
# are for repair-kubelet.sh. APT_SOURCE, the two repositories and PROXY_EXCEPTIONS serve to download a damaged binary again (binaries.sh).
# Uses api/kube.sh (kube), control-plane/static-pods.sh (end_containers, without_kubelet, works), etcd/etcdctl.sh (serves).
# Uses host/host-readings.sh (keepalived_in_fault), lib/commands.sh (RUN_AGAIN, attempt), lib/files.sh (write_file, write_if_changed).
# Uses lib/flush.sh (end_work, mark_done), lib/lib.sh (STATE, WITHOUT_LOCK, die, note), node/node-baseline.sh (undo_kubelet_edits).
# Uses repair/aside.sh (report_aside), repair/binaries.sh (repair_binaries), repair/diagnose-host.sh (REPAIR, load_balancer_works).
# Uses repair/diagnose-node.sh (containerd_works), repair/repair-containerd.sh (guard_containerd, repair_containerd).
# Uses repair/repair-etcd.sh (guard_etcd, repair_etcd, repair_leadership).
# Uses repair/repair-kubelet.sh (repair_certificates, repair_checkpoints, repair_credential, repair_pod_network, repair_registration).
# Uses repair/repair-kubelet.sh (restart_service), roster/standing-down.sh (end_standing_down).
: "${HOST_NAME:?}" "${ROLE:?}" "${ADDRESS:?}" "${MEMBERS?}" "${REMEDIES?}" "${ONLY_CHECK:=}"
: "${JOIN_KUBECONFIG:=}" "${JOIN_CONFIG:=}" "${PATCHES:=}" "${KUBEADM_CONFIG:=}"
: "${APT_SOURCE:=}" "${KUBERNETES_REPOSITORY:=}" "${KUBELET_REPOSITORY:=}" "${PROXY_EXCEPTIONS:=}"

# Exception for ETCD_TOPOLOGY=: the steps that do not get it know it. Here it is `stacked` if this host has an etcd member.
export WITHOUT_LOCK=$ONLY_CHECK ETCD_TOPOLOGY=${MEMBERS:+stacked} RUN_AGAIN="run \`kubeadm-ha repair $HOST_NAME\` again"

main() {
  local remedy
  for remedy in $REMEDIES; do
    case $remedy in
      containerd) guard_containerd "$MEMBERS" ;;
      etcd) guard_etcd "$MEMBERS" ;;
    esac
  done
  [[ -z $ONLY_CHECK ]] || return 0
  # The file REPAIR is the marker of an unfinished repair. It lists the remedies that have begun and not ended.
  [[ -f $REPAIR ]] || write_file "$REPAIR" 0600 </dev/null
  end_standing_down
  for remedy in $REMEDIES; do
    note "remedy: $remedy"
    case $remedy in
      restart:*) restart_part "${remedy#*:}" ;;
      end) end_repair ;;
      *) apply_remedy "$remedy" ;;
    esac
  done
}

# end_repair: removes the repair's marker. It also removes join.conf, which a repeated step `certificates` may have left, and which a
# member must not keep.
end_repair() {
  rm -f "$STATE/join.conf"
  end_work "$REPAIR"
  report_aside "$MEMBERS"
}

# apply_remedy NAME: runs a remedy. An interrupted remedy may leave a state that no diagnosis recognizes, so the file REPAIR names the
# remedy until it has ended.
apply_remedy() {
  local others
  others=$(grep -vxF "$1" "$REPAIR") || true
  write_if_changed "$REPAIR" 0600 "${others:+$others$'\n'}$1"
  case $1 in
    binaries) repair_binaries "$KUBERNETES_REPOSITORY" ;;
    certificates) repair_certificates "$KUBEADM_CONFIG" ;;
    checkpoints) repair_checkpoints ;;
    containerd) repair_containerd "$MEMBERS" ;;
    credential) repair_credential "$KUBEADM_CONFIG" "$PATCHES" ;;
    etcd) repair_etcd "$MEMBERS" ;;
    leadership) repair_leadership "$MEMBERS" ;;
    pod-network) repair_pod_network ;;
    registration) repair_registration ;;
    *) die "there is no remedy $1" ;;
  esac
  # This writes the list back without the remedy.
  mark_done "$REPAIR" "$others"
}

# restart_part NAME: restarts a service or a static pod. It does not fail if the part does not start, because the next diagnosis says why.
restart_part() {
  case $1 in
    containerd) containerd_works || restart_service containerd ;;
    kubelet)
      undo_kubelet_edits
      restart_service kubelet
      ;;
    ingress) attempt kube -n kube-system delete pod -l k8s-app=traefik --field-selector "spec.nodeName=$HOST_NAME" --wait=false ;;
    haproxy | nginx) load_balancer_works "$1" || restart_service "$1" ;;
    # A stopped keepalived stays stopped, because its start could take the virtual IP from another host. The step configure-load-balancer
    # starts it safely.
    keepalived) if systemctl is-active -q keepalived && keepalived_in_fault; then restart_service keepalived; fi ;;
    *)
      # NAME is etcd or a static pod of the control plane.
      if [[ $ROLE == etcd ]]; then
        serves "$ADDRESS" || restart_service etcd
      elif ! works "$1"; then
        # The kubelet is stopped meanwhile. A new kubelet starts the container at once, while the old one may wait minutes after crashes.
        without_kubelet end_static_pod "$1"
      fi
      ;;
  esac
}

# end_static_pod NAME: ends the pod's containers. For etcd, the API server is ended first. Without its etcd member, the API server would
# accept requests and never answer them, which delays a new kubelet by minutes.
end_static_pod() {
  [[ $1 != etcd ]] || end_containers kube-apiserver
  end_containers "$1"
}
