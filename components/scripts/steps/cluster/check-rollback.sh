# Checks what a rollback to the previous minor version of Kubernetes, KUBERNETES_VERSION, would lose or break. The step changes nothing.
# Each finding is JSON with a `name`, a `why` and an `effect` (`RollbackFinding` of cli/commands/plan/rollback.ts). The effect `blocks` ends
# the run, `restarts` and `unchecked` give warnings, and `accepted` is a blocking finding that the stack file accepts.
# With ONLY_LIST, the step only prints the findings. SERVED_KINDS lists the kinds that the previous version serves, each as KIND.GROUP.
# Uses api/kube.sh (ADMIN_CONF, api_answers, kube), api/nodes.sh (NO_VERSION, node_versions), cluster/revisions.jq (JQ_REVISIONS).
# Uses lib/commands.sh (RUN_AGAIN, cannot_check), lib/lib.sh (STATE, WITHOUT_LOCK, die, not_checked, warn), lib/versions.sh (later_minor).
# Uses lib/wait.sh (wait_until), lib/words.sh (first_lines, in_one_line).
: "${HOST_NAME:?}" "${KUBERNETES_VERSION:?}" "${API_SERVERS:?}" "${SERVED_KINDS:?}" "${OWN_NODES:?}" "${ACCEPTED:=}" "${ONLY_LIST:=}"

# The step changes nothing, so it need not wait for the host's lock.
export WITHOUT_LOCK=yes
# shellcheck disable=SC2034 # kube reads it.
ADMIN_CONF=$STATE/admin.conf
# Kubernetes creates these objects for itself, and the previous version does without them.
BUILT_IN_OBJECTS='^(IPAddress/|ServiceCIDR/kubernetes$|ClusterTrustBundle/kubernetes\.io:kube-apiserver-serving:)'
# For the previous version, the add-on of the setting `ingress` has a policy that warns in place of these two.
BUILT_IN_OBJECTS+='|^MutatingAdmissionPolicy(Binding)?/kubeadm-ha-https-redirect$'

main() {
  local findings
  require_control_plane
  # ACCEPTED has the items of the setting kubernetes.rollback.accept. An item accepts one object (Kind/namespace/name) or a whole kind.
  findings=$({ unserved_objects && newer_kubelets && restarted_workloads; } | jq -cs --arg accepted "$ACCEPTED" '
    map(if .effect == "blocks" and any(.name, (.name | split("/")[0]); IN($accepted | splits(" "))) then .effect = "accepted" else . end)') ||
    cannot_check "what the rollback would lose; nothing was changed" "see that the API answers (\`kubeadm-ha status\`)"
  if [[ -n $ONLY_LIST ]]; then printf '%s\n' "$findings"; else report "$findings"; fi
}

# require_control_plane: ends the step unless the control plane works, because drains and smoke tests need the API and new pods. This node's
# kubelet must work too: the rollback begins with kube-proxy, and tries the older kube-proxy on this node.
require_control_plane() {
  local name image way="repair it, or follow kubeadm-ha/docs/operate/rollback.md#when-the-control-plane-is-broken"
  wait_until 30 "the API" kube get --raw /version || die "the Kubernetes API does not answer, and this rollback needs it; nothing was changed" "$way"
  for name in kube-controller-manager kube-scheduler; do
    wait_until 60 "$name" is_renewed kube-system "$name" || die "no $name works, and this rollback needs one; nothing was changed" "$way"
  done
  image=$(kube -n kube-system get daemonset kube-proxy --ignore-not-found -o 'jsonpath={.spec.template.spec.containers[0].image}')
  # The kubelet is not checked if the cluster has no kube-proxy, or if kube-proxy has the older version already.
  [[ -z $image || $image == *":v$KUBERNETES_VERSION" ]] || wait_until 60 "the kubelet" is_renewed kube-node-lease "$HOST_NAME" ||
    die "the rollback begins on this node, whose kubelet or API server does not work; nothing was changed" \
      "move the entry of a control plane node that works to the top of controlPlanes; or $way"
}

# is_renewed NAMESPACE LEASE: succeeds if the lease was renewed in the last minute. A missing lease passes too, because a component without
# leader election has none.
is_renewed() {
  local renewed
  renewed=$(kube -n "$1" get lease "$2" --ignore-not-found -o 'jsonpath={.spec.renewTime}') || return 1
  [[ -z $renewed ]] || ((EPOCHSECONDS - $(date -d "$renewed" +%s) < 60))
}

# report FINDINGS: ends the step if a finding blocks the rollback, and warns of the others.
report() {
  local lines names
  lines=$(lines_with blocks <<<"$1")
  if [[ -n $lines ]]; then
    names=$(jq -r '[.[] | select(.effect == "blocks").name][:30] | map(tojson) | join(", ")' <<<"$1")
    die "these prevent the rollback to Kubernetes $KUBERNETES_VERSION; nothing was changed:"$'\n'"$(first_lines "$lines" 30)" \
      "delete them, or add them to kubernetes.rollback.accept: [$names]; then $RUN_AGAIN"
  fi
  lines=$(lines_with restarts <<<"$1")
  [[ -z $lines ]] || warn "$(in_one_line "$lines")" "see that these applications are Ready after the run"
  lines=$(lines_with unchecked <<<"$1")
  [[ -z $lines ]] || not_checked "$(in_one_line "$lines")" "see after the run whether your applications miss any"
}

# lines_with EFFECT < FINDINGS: prints a line for each finding with this effect.
lines_with() {
  jq -r --arg effect "$1" '.[] | select(.effect == $effect) | "    \(.name): \(.why)"'
}

# as_findings EFFECT WHY < NAMES: prints a finding for each name.
as_findings() {
  jq -cR --arg effect "$1" --arg why "$2" 'select(. != "") | {name: ., $effect, $why}'
}

# unserved_objects: prints a finding for each object of a kind that the previous version does not serve. Only an API server that still has
# the newer version can list those objects.
unserved_objects() {
  local server resources resource
  if ! server=$(newer_api_server); then
    as_findings unchecked "no API server of that version is ready" <<<"the objects that only the newer version serves"
    return
  fi
  resources=$(unserved_resources "$server") || return 1
  for resource in $resources; do
    kube "$server" get --raw "/apis/$resource" | jq -r --arg own "$BUILT_IN_OBJECTS" '(.kind | rtrimstr("List")) as $kind
      | .items[]?.metadata | [$kind, .namespace // empty, .name] | join("/") | select(test($own) | not)' |
      as_findings blocks "Kubernetes ${KUBERNETES_VERSION%.*} does not serve this kind by default" || return 1
  done
}

# newer_api_server: prints kubectl's option --server for an API server that still has the newer version, and fails if none is ready.
newer_api_server() {
  local address version
  for address in $API_SERVERS; do
    api_answers "$address:6443" /readyz || continue
    version=$(kube --server="https://$address:6443" get --raw /version | jq -r .gitVersion) || continue
    if later_minor "$version" "$KUBERNETES_VERSION"; then
      echo "--server=https://$address:6443"
      return
    fi
  done
  return 1
}

# unserved_resources SERVER: prints GROUP/VERSION/RESOURCE for each of Kubernetes' built-in kinds that is not in SERVED_KINDS. SERVER is
# kubectl's option --server. Custom resources and extensions, such as metrics-server, are not asked: they do not depend on the version.
unserved_resources() {
  local apis api
  # The API server labels the APIServices of its built-in APIs with `onstart`. jq subtracts all other APIs ($others) from the list in /apis.
  apis=$({ kube "$1" get --raw /apis/apiregistration.k8s.io/v1/apiservices && kube "$1" get --raw /apis; } | jq -rs '
    [.[0].items[] | select(.metadata.labels["kube-aggregator.kubernetes.io/automanaged"] != "onstart").spec | "\(.group)/\(.version)"] as $others
    | [.[1].groups[].versions[].groupVersion] - $others | .[]') || return 1
  # jq takes the resources that can be listed, keeps one version of each KIND.GROUP, and drops the kinds in SERVED_KINDS.
  for api in $apis; do kube "$1" get --raw "/apis/$api" || return 1; done | jq -rs --arg served "$SERVED_KINDS" '
    [.[] | .groupVersion as $api | .resources[] | select(.verbs | index("list")) | {kind: "\(.kind).\($api | split("/")[0])", path: "\($api)/\(.name)"}]
    | unique_by(.kind)[] | select(.kind | IN($served | splits(" ")) | not).path'
}

# newer_kubelets: prints a finding for each Node that would keep a kubelet of the newer version. The run only rolls back OWN_NODES, the
# stack's nodes that are not in maintenance, so every other Node is checked.
newer_kubelets() {
  local name version
  node_versions | while read -r name version; do
    [[ " $OWN_NODES " != *" $name "* ]] || continue
    if [[ $version == "$NO_VERSION" ]]; then
      as_findings blocks "this run does not reach the node, and what it reports as its kubelet's version is no version" <<<"Node/$name"
    elif later_minor "$version" "$KUBERNETES_VERSION"; then
      as_findings blocks "this run does not reach the node, so its kubelet would be newer than the API servers" <<<"Node/$name"
    fi
  done
}

# restarted_workloads: finds the StatefulSets and DaemonSets that a rollback to 1.33 may restart. 1.34 leaves an empty field out of a pod's
# template, so 1.33 does not recognize the revisions that 1.34 has written.
restarted_workloads() {
  [[ $KUBERNETES_VERSION == 1.33.* ]] || return 0
  kube get --raw /apis/apps/v1/controllerrevisions | jq -r "$JQ_REVISIONS"' workloads_without_timestamp' |
    as_findings restarts "Kubernetes 1.33 gives it a new revision, and may replace its pods once more"
}
