# Reads and writes the record of a node's turn, the time during which kubeadm-ha drains or restarts the node (docs/develop/design.md#turns).
# The record is an annotation of the Node, so it outlives an interruption, and every caller finds it. It is JSON with these fields:
#   kind       restart, drain, remove or pods while the node is disturbed; leaving before a removal; returned afterwards
#   by, since  the command that has begun the turn, and the time in seconds since 1970
#   cordon     whether the turn has cordoned the Node, which the user had not
#   ready      for each application with a Ready pod on the node, how many Ready pods it had
#   disturbs   the UIDs of the pods that a restart disturbs
#   drained    the pods have left
#   emergency  a restart was not checked, so the kubelet may end pods
#   undrainable  the applications that a drain would interrupt or that would block it, if the turn is only for a restart
# A kubelet can write its Node's annotations, so no field may reach the shell unchecked.
# Uses lib/lib.sh (die), lib/wait.sh (awaiting), lib/words.sh (last_words), node/api-requests.sh (api_get, patch_node).
# Uses turns/served-ports.sh (open_served_ports).
TURN=kubeadm-ha/turn

# The jq function `turn` reads the record of a Node, and replaces its control characters.
# - `well_typed` drops the fields that are unknown or have another type.
# - `by_us` only allows our own commands in `by`, because messages tell the user to run that command again.
# - The annotations `leaving` and `converting` come from earlier releases, and count if there is no record.
# - If the user has uncordoned the Node, the turn counts as `returned`.
# shellcheck disable=SC2016 # These variables are jq's.
TURN_OF_NODE='
  def well_typed: with_entries(select((.value | type) == {kind: "string", by: "string", since: "number", cordon: "boolean", ready: "object",
    disturbs: "array", drained: "boolean", emergency: "boolean", undrainable: "array"}[.key]));
  def by_us: if .by | IN(null, "pulumi up", "kubeadm-ha " + ("maintenance", "restart-pods", "convert")) then . else .by = "pulumi up" end;
  def turn: (.metadata.annotations // {}) as $all | (.spec.unschedulable == true) as $cordoned
    | [($all["kubeadm-ha/turn"] | strings | fromjson? | objects | well_typed | by_us | walk(if type == "string" then gsub("\\p{Cc}"; "?") else . end)),
    ($all["kubeadm-ha/leaving"] | strings | {kind: "leaving", by: "pulumi up", cordon: true}),
    ($all["kubeadm-ha/converting"] | strings | {kind: "drain", by: "kubeadm-ha convert", cordon: (. == "schedulable")})][0]
    | if (.cordon or .kind == "drain" or .kind == "remove") and ($cordoned | not) then {kind: "returned", by, since, ready} else . end;'

# Earlier releases created this file when a node had cordoned itself.
CORDONED=$STATE/cordoned

# read_turn NODE: prints the record, or `null`.
read_turn() {
  api_get "/api/v1/nodes/$1" | jq -c "$TURN_OF_NODE turn"
}

# change_turn NODE FILTER [JQ-OPTION...]: gives the record to jq's filter, and stores the result; `null` deletes the record. The filter
# also gets $cordoned. The Node is cordoned or uncordoned in the same request if the field `cordon` changes. A refusal is retried,
# because it may come from a webhook whose pod has just been evicted.
change_turn() {
  local said='' begin=$SECONDS
  until said=$(patch_turn "$@" 2>&1); do
    # A Node that is gone needs no record.
    [[ $said != *'(NotFound)'*'nodes "'* ]] || return 0
    ((SECONDS - begin < 180)) || die "the API refuses a change of the Node $1: $(last_words "$said")" \
      "repair what refuses it, such as an admission webhook, then $RUN_AGAIN"
    awaiting "the API to accept a change of the Node $1: $(last_words "$said")"
    sleep 2
  done
}

# patch_turn NODE FILTER [JQ-OPTION...]: makes one attempt of change_turn.
patch_turn() {
  local node patch
  node=$(api_get "/api/v1/nodes/$1") || return 1
  patch=$(jq -c "${@:3}" --arg key "$TURN" "$TURN_OF_NODE"' turn as $old | (.spec.unschedulable == true) as $cordoned
    | ($old | '"$2"') as $new | select($new != $old)
    | {metadata: {annotations: {($key): ($new | if . then tojson else . end), "kubeadm-ha/leaving": null, "kubeadm-ha/converting": null}}}
    + if $new.cordon then {spec: {unschedulable: true}} elif $old.cordon then {spec: {unschedulable: null}} else {} end' <<<"$node") || return 1
  [[ -z $patch ]] || patch_node "$1" "$patch"
}

# cordon_node NODE KIND CALLER: begins a turn of this kind, or continues one that has begun. A node that the user has cordoned stays so.
cordon_node() {
  # The record keeps its `by` and `since` if it has them. `cordon` is true if the turn has cordoned the Node, or is about to.
  # shellcheck disable=SC2016 # These variables are jq's.
  change_turn "$1" '{by: $by, since: (now | floor)} + . + {kind: $kind, cordon: (.cordon or ($cordoned | not))}' --arg kind "$2" --arg by "$3"
}

# This filter keeps the record of a node that has returned, if the end of the turn has applications to wait for.
RETURNED_FILTER='if .ready then {kind: "returned", by, since, ready} else null end'

# return_node NODE: lets the node take pods again, if a turn has cordoned it.
return_node() {
  change_turn "$1" "$RETURNED_FILTER"
}

# close_turn NODE: works like return_node, and also deletes the record.
close_turn() {
  change_turn "$1" null
}

return_this_node() {
  open_served_ports
  # A cordon of an earlier release is first entered in the record, so that return_node takes it back.
  if [[ -f $CORDONED ]]; then
    change_turn "$HOST_NAME" '. + {cordon: true}'
    rm "$CORDONED"
  fi
  return_node "$HOST_NAME"
}
