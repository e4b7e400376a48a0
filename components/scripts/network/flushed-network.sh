# Brings back the rules of host ports, Services and the pod network after a flush of the packet filter. The timer of host/flushed-rules.sh
# runs this file alone. flannel and Calico restore their rules themselves.

# containerd has a directory here for each running container, and for each running pod's sandbox.
CONTAINERD_TASKS=/run/containerd/io.containerd.runtime.v2.task/k8s.io
# This directory has a file for each daemon, whose time says when the daemon's rules were last seen.
RULES_SEEN=/run/kubeadm-ha/rules-seen

restore_network_rules() {
  local entries
  [[ -d $CONTAINERD_TASKS ]] && entries=$(nat_rules POSTROUTING) || return 0
  restore_host_ports
  # Cilium only checks its rules every 30 minutes, and has no setting for that.
  restart_if_flushed cilium-agent grep -q CILIUM_POST_nat <<<"$entries"
  # kube-proxy does so every hour. In the mode iptables it notices deleted chains sooner, but not emptied ones.
  restart_if_flushed kube-proxy has_service_rules "$entries"
}

nat_rules() {
  iptables --wait 5 -t nat -S "$1" 2>/dev/null
}

has_service_rules() {
  [[ $1 == *KUBE-POSTROUTING* || $(nft list chain ip kube-proxy nat-postrouting 2>/dev/null) == *jump* ]]
}

# restore_host_ports: the CNI plugin portmap only writes a pod's rules when the pod is created. containerd keeps that call's input in a
# file NETWORK-SANDBOX-INTERFACE. The files of ended pods stay for a while, and their rules would lead the ports nowhere.
restore_host_ports() {
  local files file sandbox rules=''
  # This runs every few seconds, so jq only gets the files that mention a host port.
  grep -qs portmap /etc/cni/net.d/*.conflist && files=$(grep -lis hostPort /var/lib/cni/results/*) || return 0
  [[ $(nat_rules PREROUTING) != *CNI-HOSTPORT-DNAT* ]] || rules=$(nat_rules CNI-HOSTPORT-DNAT)
  for file in $files; do
    sandbox=${file%-*}
    sandbox=${sandbox##*-}
    if [[ $rules != *"$sandbox"* && -d $CONTAINERD_TASKS/$sandbox ]]; then repeat_portmap "$file" "$sandbox"; fi
  done
}

# repeat_portmap CACHE-FILE SANDBOX: portmap only adds the rules that are missing, and does not enter the pod's network namespace.
repeat_portmap() {
  local input
  input=$(jq -c 'select(.capabilityArgs.portMappings[0]) | . as $call | .config | @base64d | fromjson
    | {name, cniVersion} + (.plugins[]? | select(.type == "portmap" and .backend != "nftables"))
    + {prevResult: $call.result, runtimeConfig: {portMappings: $call.capabilityArgs.portMappings}}' "$1")
  [[ -n $input ]] || return 0
  echo "restore-rules: adding the flushed host ports of the sandbox ${2:0:12} again"
  CNI_COMMAND=ADD CNI_CONTAINERID=$2 CNI_IFNAME=${1##*-} CNI_NETNS=unused CNI_PATH=/opt/cni/bin /opt/cni/bin/portmap <<<"$input" >/dev/null ||
    echo "restore-rules: portmap has failed; delete the pod, so that it is created again"
}

# restart_if_flushed CONTAINER COMMAND...: the command says whether the rules of this daemon of kube-system are there. If they were there
# and have gone, the container is ended once, and the kubelet starts it again. A container that is newer than the rules is left alone.
restart_if_flushed() {
  local seen=$RULES_SEEN/$1 label='labels."io.kubernetes' containers container
  if "${@:2}"; then
    [[ -d $RULES_SEEN ]] || install -d -m 0700 "${RULES_SEEN%/*}" "$RULES_SEEN"
    : >"$seen"
  elif [[ -f $seen ]]; then
    containers=$(ctr -n k8s.io containers ls -q "$label.pod.namespace\"==kube-system,$label.container.name\"==$1") || return 0
    for container in $containers; do
      [[ -d $CONTAINERD_TASKS/$container && $CONTAINERD_TASKS/$container/init.pid -ot $seen ]] || continue
      echo "restore-rules: restarting $1, whose rules were flushed"
      ctr -n k8s.io tasks kill --signal SIGTERM "$container"
    done
    rm -f "$seen"
  fi
}
