# Reads and writes the record of a node's turn, the time during which kubeadm-ha drains or restarts the node (docs/develop/design.md#turns).
# The record is an annotation of the Node, so it outlives an interruption, and every caller finds it. It is JSON with these fields:
#   kind         restart (of the kubelet, without a drain), drain, remove (a drain before a removal), pods (pods restart for new keys),
#                leaving (the node waits for its removal), or returned (the node takes pods again, and the turn waits for applications)
#   by, since    the command that has begun the turn, and the time in seconds since 1970
#   cordon       true if the turn has cordoned the Node, and so must uncordon it; false if the user had cordoned it
#   ready        for each application with a Ready pod on the node, how many Ready pods it had
#   disturbs     the UIDs of the pods that a restart disturbs
#   drained      true once the pods have left
#   emergency    true if a restart has skipped the checks of the applications; the smoke test then accepts that the kubelet ends pods
#   undrainable  only for a restart: the applications that an unplanned drain would interrupt, or that would block it
# A kubelet can write its Node's annotations, so no field may reach the shell unchecked.
# Uses api/api-requests.sh (api_get, patch_node), lib/commands.sh (RUN_AGAIN), lib/lib.sh (STATE, die), lib/wait.sh (awaiting).
# Uses lib/words.sh (last_error_line), turns/served-ports.sh (open_served_ports).
TURN=kubeadm-ha/turn

# These jq definitions are put before a filter. `turn` takes a Node, and returns its record or null, without control characters.
# - `well_typed` drops the fields that are unknown or have another type.
# - `by_us` only allows our own commands in `by`, because messages tell the user to run that command again.
# - Earlier releases wrote the annotations `leaving` and `converting`. If there is no record, one is made from them.
# - If the record implies a cordon and the Node has none, the user has uncordoned it. The turn then counts as `returned`.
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

# change_turn NODE FILTER [JQ-OPTION...]: passes the record through a jq filter, and stores the result; `null` deletes the record. In the
# filter, $cordoned says whether the Node is cordoned now. If the field `cordon` changes, the same request cordons or uncordons the Node.
# A failed request is retried for three minutes, because the cause may be a webhook whose pod has just been evicted.
change_turn() {
  local said='' begin=$SECONDS
  until said=$(patch_turn "$@" 2>&1); do
    # A Node that is gone needs no record.
    [[ $said != *'(NotFound)'*'nodes "'* ]] || return 0
    ((SECONDS - begin < 180)) || die "the API refuses a change of the Node $1: $(last_error_line "$said")" \
      "repair what refuses it, such as an admission webhook, then $RUN_AGAIN"
    awaiting "the API to accept a change of the Node $1: $(last_error_line "$said")"
    sleep 2
  done
}

# patch_turn NODE FILTER [JQ-OPTION...]: makes one attempt of change_turn.
patch_turn() {
  local node patch
  node=$(api_get "/api/v1/nodes/$1") || return 1
  # The patch is empty if the filter changes nothing. Otherwise it writes the new record, deletes the annotations of earlier releases, and
  # makes `unschedulable` follow the field `cordon`.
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

# This filter drops `cordon`, which uncordons the Node. It keeps the record only if `ready` is set, because the end of the turn must then
# wait for those applications.
RETURNED_FILTER='if .ready then {kind: "returned", by, since, ready} else null end'

# return_node NODE: lets the node take pods again, if a turn has cordoned it.
return_node() {
  change_turn "$1" "$RETURNED_FILTER"
}

# close_turn NODE: works like return_node, and also deletes the record.
close_turn() {
  change_turn "$1" null
}

# return_this_node: puts this host back into service. It opens the ports that the load balancers forward to, and calls return_node.
return_this_node() {
  open_served_ports
  # If an earlier release has cordoned the node, that cordon is first entered in the record, so that return_node removes it.
  if [[ -f $CORDONED ]]; then
    change_turn "$HOST_NAME" '. + {cordon: true}'
    rm "$CORDONED"
  fi
  return_node "$HOST_NAME"
}
