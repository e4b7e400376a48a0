#!/usr/bin/bash
# kubectl for the scripts' tests, with a cluster that is made of files:
#   /cluster/record/FIELD    the cluster's record           /cluster/nodes/NAME/…    uid, ready, version, labels, annotations …
#   /cluster/leases/NAME     when the lease was renewed     /cluster/lease-seconds   how long leases hold. Default: 40
#   /cluster/alive/NAME      its kubelet renews the lease after the lease was read so many times
#   /cluster/daemons/NAMESPACE/NAME   a DaemonSet: a line `NODE True|False` for each of its pods
#   /cluster/cilium          Cilium's DaemonSet in JSON; cilium-config/KEY: its settings; cilium-operators: how many are ready
#   /cluster/coredns         the nodes of CoreDNS's pods
#   /cluster/kube-system     the list of that namespace's DaemonSets, Deployments, Services and budgets, in JSON
#   /cluster/metrics         of the API servers             /cluster/kubeadm-config, kube-proxy-config, coredns-image: see kubeadmPhases.sh
#   /cluster/versions/HOST:PORT   the version of an API server. Default: v1.37.2
#   /cluster/applied         everything that was applied
#   /cluster/down            the API does not answer; the error
#   /cluster/refusals        how many requests an API server that is starting refuses
set -euo pipefail

fail() {
  printf '%s\n' "$*" >&2
  exit 1
}

# The options before the command.
kubeconfig='' namespace='' server='' seconds='' reads=''
while (($# > 0)); do
  case $1 in
    --kubeconfig) kubeconfig=$2 && shift 2 ;;
    --request-timeout=*) shift ;;
    --server=*) export server=$1 && shift ;;
    -n) namespace=$2 && shift 2 ;;
    *) break ;;
  esac
done
# The tests' manifests with DaemonSets are in JSON. Those of static pods are as kubeadmPhases.sh writes them.
if [[ $* == 'patch --local '* ]]; then
  text=$(</dev/stdin)
  jq . <<<"$text" 2>/dev/null || jq -Rs '(capture("image: (?<image>(.*/)?(?<name>[^/:]*):.*)") // empty) as $pod
    | {metadata: {name: $pod.name, namespace: "kube-system"}, spec: {containers: [$pod + {command: [scan("- (--.*)")[]]}]}}' <<<"$text"
  exit
fi
[[ -e $kubeconfig ]] || fail "error: stat $kubeconfig: no such file or directory"
if [[ $* == 'config view --raw -o jsonpath={range .clusters[*]}{.cluster.certificate-authority-data};{end}' ]]; then
  sed -n 's/^ *certificate-authority-data: //p' "$kubeconfig" | tr '\n' ';'
  exit
fi
[[ ! -e /cluster/down ]] || fail "$(</cluster/down)"
if countdown /cluster/refusals; then
  fail 'Error from server (Forbidden): User "x" cannot do this: RBAC: clusterrole.rbac.authorization.k8s.io "y" not found'
fi

has_node() { [[ -d /cluster/nodes/$1 ]]; }
not_found() { fail "Error from server (NotFound): $1 \"$2\" not found"; }

# set_entries NODE KIND ENTRY...: sets labels (key=value) or taints (key=value:effect) of a Node; `key-` removes one.
set_entries() {
  local file=/cluster/nodes/$1/$2 kind=$2 entry key
  shift 2
  touch "$file"
  for entry; do
    if [[ $entry == *- ]]; then
      key=${entry%-}
      if [[ $kind == taint && $key == *:* ]]; then key="${key%%:*}=[^:]*:${key##*:}\$"; else key="$key="; fi
      grep -q "^$key" "$file" || [[ $kind == label ]] || fail "error: taint \"${entry%-}\" not found"
      sed -i "\\|^$key|d" "$file"
    else
      key="${entry%%=*}="
      if [[ $kind == taint ]]; then key="${entry%%=*}=[^:]*:${entry##*:}\$"; fi
      sed -i "\\|^$key|d" "$file"
      printf '%s\n' "$entry" >>"$file"
    fi
  done
}

# write_record FILE: the fields of a ConfigMap in JSON.
write_record() {
  local commands
  folder /cluster/record
  commands=$(jq -r '.data | to_entries[] | @sh "printf %s \(.value) >/cluster/record/\(.key)"' <"$1")
  eval "$commands"
}

answer_proof "$@"
answer_turn "$@"
case "$namespace $*" in
  *' get configmap kubeadm-ha -o go-template='*)
    field=${*: -1}
    field=${field#*'"'}
    field=${field%'"'*}
    [[ -e /cluster/record/clusterId ]] || not_found configmaps kubeadm-ha
    show "/cluster/record/$field" '<no value>'
    ;;
  *' get configmap kubeadm-ha --ignore-not-found -o jsonpath={.data.clusterId}') show /cluster/record/clusterId ;;
  *' patch configmap kubeadm-ha --type merge --patch-file '*) write_record "${*: -1}" ;;
  *' create configmap kubeadm-ha --dry-run=client -o yaml '*)
    for argument; do
      [[ $argument == --from-literal=* ]] || continue
      entry=${argument#--from-literal=}
      jq -n --arg key "${entry%%=*}" --arg value "${entry#*=}" '{($key): $value}'
    done | jq -s '{data: add}'
    ;;
  *' apply'*' -f -') cat >>/cluster/applied ;;
  *' apply -f '*) write_record "${*: -1}" ;;
  *' delete secrets --field-selector type=bootstrap.kubernetes.io/token --ignore-not-found') ;;
  'kube-system get --ignore-not-found -o name rolebinding/kubeadm-ha:joiners:'*) ;;
  *' get node '*)
    name=$3
    if ! has_node "$name"; then
      [[ $* != *--ignore-not-found* ]] || exit 0
      not_found nodes "$name"
    fi
    case "${*: -1}" in
      name) echo "node/$name" ;;
      *metadata.uid*) printf %s "$(<"/cluster/nodes/$name/uid")" ;;
      *kubeletVersion*) printf %s "$(<"/cluster/nodes/$name/version")" ;;
      *'@.type=="Ready"'*) printf %s "$(<"/cluster/nodes/$name/ready")" ;;
      *volumesInUse*) ! countdown "/cluster/nodes/$name/volumes" || echo '["a-volume"]' ;;
      *metadata.labels*) show "/cluster/nodes/$name/label" ;;
      *spec.taints*) sed -E 's/=[^:]*//' "/cluster/nodes/$name/taint" 2>/dev/null || true ;;
      *) fail "unexpected call: kubectl $*" ;;
    esac
    ;;
  *' delete node '*) rm -rf "/cluster/nodes/$3" "/cluster/leases/$3" ;;
  *' taint node '*/out-of-service-) set_entries "$3" taint "${*: -1}" ;;
  *' label node '* | *' taint node '*) set_entries "$3" "$1" "${@:5}" ;;
  *' annotate node '*)
    entry=${*: -1}
    key=${entry%%=*}
    key=${key//\//-}
    if [[ $entry == *=* ]]; then printf '%s' "${entry#*=}" >"/cluster/nodes/$3/$key"; else rm -f "/cluster/nodes/$3/${key%-}"; fi
    ;;
  *' get lease '*)
    load seconds /cluster/lease-seconds 40
    load reads "/cluster/alive/$3" none
    if [[ $reads != none ]] && ((reads == 0)); then
      folder /cluster/leases
      now=$EPOCHREALTIME
      TZ=UTC printf '%(%FT%T)T.%sZ\n' "${now%.*}" "${now#*.}" >"/cluster/leases/$3"
      echo "$(<"/cluster/leases/$3") $seconds"
    elif [[ -e /cluster/leases/$3 ]]; then
      [[ $reads == none ]] || echo $((reads - 1)) >"/cluster/alive/$3"
      printf '%s %s' "$(<"/cluster/leases/$3")" "$seconds"
    fi
    ;;
  *' wait --for=condition=Ready '*)
    for argument; do
      [[ $argument != node/* ]] || [[ $(<"/cluster/nodes/${argument#node/}/ready") == True ]] || fail "timed out waiting"
    done
    ;;
  *' get --raw /api/v1/nodes')
    for node in /cluster/nodes/*; do
      jq -n --arg name "${node##*/}" --arg version "$(<"$node/version")" --arg ready "$(<"$node/ready")" '{metadata: {name: $name},
        status: {nodeInfo: {kubeletVersion: $version}, conditions: [{type: "MemoryPressure", status: "True"}, {type: "Ready", status: $ready}]}}'
    done | jq -s '{kind: "NodeList", items: .}'
    ;;
  *' get nodes -l node-role.kubernetes.io/control-plane -o json')
    for node in /cluster/nodes/cp*; do
      jq -n --arg name "${node##*/}" --arg version "$(<"$node/version")" '{metadata: {name: $name}, status: {nodeInfo: {kubeletVersion: $version}}}'
    done | jq -s '{kind: "List", items: .}'
    ;;
  'kube-system get daemonsets,deployments,services,poddisruptionbudgets --show-managed-fields -o json')
    show /cluster/kube-system '{"kind":"List","items":[]}'
    ;;
  *' get nodes --field-selector spec.unschedulable=true '*)
    for node in /cluster/nodes/*; do [[ ! -e $node/cordoned ]] || echo "${node##*/}"; done
    ;;
  *' get daemonsets -A -o jsonpath='*)
    for daemon in /cluster/daemons/*/*; do [[ ! -e $daemon ]] || printf ' %s' "${daemon#/cluster/daemons/}"; done
    ;;
  *' get daemonset '*'--ignore-not-found -o name')
    [[ ! -e /cluster/daemons/$namespace/$3 ]] || echo "daemonset.apps/$3"
    ;;
  *' get daemonset cilium --ignore-not-found -o json') show /cluster/cilium ;;
  *' get configmap cilium-config '*) field=${*: -1} && field=${field##*.} && show "/cluster/cilium-config/${field%?}" ;;
  *' get deployment cilium-operator '*) show /cluster/cilium-operators ;;
  *' get daemonset '*annotations*)
    [[ ! -e /cluster/daemons/$namespace/$3 ]] || echo "$3 $(cat /cluster/annotations 2>/dev/null)"
    ;;
  *' get daemonset '*desiredNumberScheduled*) wc -l <"/cluster/daemons/$namespace/$3" ;;
  *' get pods --no-headers -o custom-columns='*)
    for daemon in "/cluster/daemons/$namespace"/*; do sed -E "s|^(\S+).*|${daemon##*/}-x \1 Running <none> CrashLoopBackOff|" "$daemon"; done
    ;;
  *' get pods -o json')
    for daemon in "/cluster/daemons/$namespace"/*; do sed "s|^|${daemon##*/}-x |" "$daemon"; done | jq -Rn '{items: [inputs | split(" ")
      | {metadata: {name: .[0]}, spec: {nodeName: .[1]}, status: {conditions: [{type: "Ready", status: .[2]}]}}]}'
    ;;
  *' delete daemonset '* | *' patch daemonset '*) ;;
  *' get pods -l k8s-app=kube-dns,!kubeadm-ha/dns '*metadata.name*) echo coredns-1 ;;
  *' get pods -l k8s-app=kube-dns,!kubeadm-ha/dns '*) show /cluster/coredns ;;
  *' rollout restart daemonset/kube-proxy') echo "restartedAt: $RANDOM" | tee -a /cluster/kube-proxy >>/cluster/kube-proxy-restarts ;;
  *' get configmap kubeadm-config -o name')
    ! grep -q expired "$kubeconfig" || fail 'error: You must be logged in to the server (Unauthorized)'
    echo configmap/kubeadm-config
    ;;
  *' get configmap kubeadm-config -o jsonpath={.data.ClusterConfiguration}') cat /cluster/kubeadm-config ;;
  *' get configmap kubelet-config -o json') jq -Rs '{data: {kubelet: .}}' </cluster/kubelet-config ;;
  *' patch configmap kubelet-config --type merge -p '*) jq -j .data.kubelet <<<"${*: -1}" >/cluster/kubelet-config ;;
  *' get configmap kube-proxy -o jsonpath={.data.config\.conf}') cat /cluster/kube-proxy-config ;;
  *' get deployment coredns --ignore-not-found -o jsonpath='*) show /cluster/coredns-image ;;
  *' get configmap coredns --ignore-not-found -o json') ;;
  *' get --raw /version')
    version=$(show "/cluster/versions/${server#*//}")
    echo "{\"gitVersion\":\"${version:-v1.37.2}\"}"
    ;;
  *' get --raw /metrics') show /cluster/metrics ;;
  *)
    fail "unexpected call: kubectl $*"
    ;;
esac
