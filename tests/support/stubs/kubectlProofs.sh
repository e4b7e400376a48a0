#!/usr/bin/bash
# What the proofs of nodes and clusters ask of kubectl. kubectl.sh comes after this text, and calls `answer_proof`.
#   /cluster/probes          a line `NODE [ADDRESS]` for each test pod that the scheduler has placed. Default: one on each node
#   /cluster/unscheduled     a line `NODE WHY` for each that it cannot place
#   /cluster/faults/NAME     what does not work, with its error: write, controller, scheduler, kubelet-NODE, services-NODE
#   /cluster/objects         DaemonSets and ConfigMaps, in JSON, a line each. /cluster/daemon: what the pod on this node has started with
#   /cluster/services        the list of the Services in kube-system, in JSON. Default: kubeadm's kube-dns
#   /cluster/not-created/DAEMONSET   why its controller cannot create a pod
#   /cluster/policies/RESOURCE       the list of network policies of a kind, in JSON. /cluster/webhooks: that of the webhooks' configurations
# A static pod with the argument --idle serves, and does nothing. A DaemonSet's pod crashes with `broken` in its objects, and breaks
# Services with `useless`. The configuration that the kubelet has started with may have `pressure: TEXT`, `unreachable: TEXT` and `maxPods: NUMBER`.
# shellcheck disable=SC2154 # kubectl.sh sets the namespace

# setting NAME: sets `value` to what the kubelet has started with.
setting() {
  load value /host/kubelet
  field value "$1" "$value"
}
idles() { [[ -e /cluster/faults/$1 ]] || holds "/host/pods/$2" --idle; }
refuse_if() { [[ ! -e /cluster/faults/$1 ]] || fail "$(<"/cluster/faults/$1")"; }

probe_pods() {
  local node rest ready probes=''
  ! idles controller kube-controller-manager || return 0
  for node in /cluster/nodes/*; do probes+="${node##*/} 127.0.0.1"$'\n'; done
  load probes /cluster/probes "$probes"
  while read -r node rest; do
    [[ -n $node ]] || continue
    ready=True
    if [[ -e /cluster/faults/services-$node ]] || holds /cluster/daemon useless; then ready=False; fi
    if idles scheduler kube-scheduler; then
      probe_pod "$node" '' '"phase":"Pending"'
    elif [[ -z $rest ]]; then
      probe_pod "$node" "$node" '"phase":"Failed","reason":"Evicted"'
    else
      probe_pod "$node" "$node" '"phase":"Running","podIP":"'"$rest"'","conditions":[{"type":"Ready","status":"'$ready'"}]'
    fi
  done <<<"$probes"
  [[ ! -e /cluster/unscheduled ]] || while read -r node rest; do
    probe_pod "$node" '' '"phase":"Pending","conditions":[{"type":"PodScheduled","status":"False","message":"'"$rest"'"}]'
  done </cluster/unscheduled
}

# probe_pod FOR-NODE ON-NODE STATUS: an item of a list.
probe_pod() {
  local terms='"nodeSelectorTerms":[{"matchFields":[{"values":["'$1'"]}]}]'
  printf '%s{"metadata":{"name":"probe-%s"},"status":{%s},"spec":{%s"affinity":{"nodeAffinity":{%s}}}}\n' "${comma:-}" "$1" "$3" \
    "${2:+\"nodeName\":\"$2\",}" '"requiredDuringSchedulingIgnoredDuringExecution":{'"$terms"'}'
  comma=,
}

daemon_pods() {
  local restarts=0
  if holds /cluster/daemon broken; then restarts=1; fi
  jq --argjson restarts "$restarts" 'select(.kind == "DaemonSet") | {metadata: {namespace: .metadata.namespace, name: "\(.metadata.name)-x",
    ownerReferences: [{name: .metadata.name}]}, status: {conditions: [{type: "Ready", status: "True"}], containerStatuses: [{restartCount: $restarts}]}}' \
    </cluster/objects
}

# answer_proof ARGUMENT...: ends this program if the request is one of a proof.
answer_proof() {
  local input value
  case "$namespace $*" in
    *' get pods -l run='*' -o json') printf '{"items":[' && probe_pods && echo ']}' ;;
    *' get pods -l run='*podIP*)
      ! holds /etc/kubernetes/manifests/kubeadm-ha-probe.yaml "\"${4#run=}\"" || holds /host/containerd no_network || printf 127.0.0.1
      ;;
    *' get pods -A --field-selector spec.nodeName='*reason*) show /cluster/own-pods $'Running shop/db old-db \n' ;;
    *' get node '*allocatable.pods*) setting maxPods && echo "${value:-110}" ;;
    *' get node '*'{.message}'*) setting pressure && if [[ -n $value ]]; then echo "DiskPressure=True ($value)"; fi ;;
    *' logs kubeadm-ha-probe-'*) setting unreachable && if [[ -n $value ]]; then fail "$value"; fi ;;
    *' get --raw /api/v1/nodes/'*/proxy/healthz)
      input=${3#/api/v1/nodes/}
      refuse_if "kubelet-${input%%/*}"
      refuse_if "server-${server##*/}"
      ;;
    'kube-system get services -o json')
      load value /cluster/services '{"items":[{"metadata":{"name":"kube-dns"},
        "spec":{"clusterIP":"127.0.0.10","selector":{"k8s-app":"kube-dns"},"ports":[{"port":53},{"port":9153}]}}]}'
      echo "$value"
      ;;
    *' create -o jsonpath='*) refuse_if write && cat >/cluster/probe-service && printf 'new.kube-system 127.0.0.11' ;;
    'kube-system apply -f -')
      refuse_if write
      input=$(cat)
      if [[ $input == *NetworkPolicy* ]]; then echo "$input" >/cluster/policy; else echo "$input" >/cluster/probe-daemon; fi
      ;;
    *' delete networkpolicy '*) rm /cluster/policy ;;
    *' delete daemonsets,services,networkpolicies -l app=kubeadm-ha-verify '*) rm -f /cluster/probe-{daemon,service} /cluster/policy ;;
    *' get daemonset '*metadata.uid*) printf %s "$3" ;;
    *' get events '*FailedCreate*)
      input=${4#*=}
      input=/cluster/not-created/${input%,*}
      [[ ! -e $input ]] || jq -Rs '{items: [{message: .}]}' <"$input"
      ;;
    *' get '*networkpolicies.*) show "/cluster/policies/${2%%.*}" ;;
    *' get validatingwebhookconfigurations,'*) show /cluster/webhooks ;;
    *' get events '*) show /cluster/events ;;
    *' apply --server-side '*)
      input=$(cat)
      case $input in
        *kubeadm-ha:probe*) echo "$input" >/cluster/probe-role ;;
        '{'*) echo "$input" | tee /cluster/objects >>/cluster/applied ;;
        *) echo "$input" >>/cluster/applied ;;
      esac
      ;;
    *' get --ignore-not-found -o json -f -') [[ ! -e /cluster/objects ]] || jq -s '{kind: "List", items: .}' </cluster/objects ;;
    *' get --ignore-not-found --show-managed-fields -o json -f -') ;;
    *' delete pod coredns-1 '*) ;;
    *' delete pod '*) cp /cluster/objects /cluster/daemon ;;
    *' logs '*--all-containers*) ! holds /cluster/daemon broken || echo 'E1226 no such mode' ;;
    *' get pods -A --field-selector spec.nodeName='*' -o json')
      [[ -e /cluster/objects ]] || return 0
      daemon_pods | jq -s '{items: .}'
      ;;
    *) return 0 ;;
  esac
  exit
}
