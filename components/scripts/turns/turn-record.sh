# Reads and writes the record of a node's turn, the time during which kubeadm-ha drains or restarts the node (docs/develop/design.md#turns).
# The record is an annotation of the Node, so it outlives an interruption, and every caller finds it. turn-record.jq has its fields.
# shellcheck disable=SC2016 # These variables are jq's.
# Uses api/api-requests.sh (api_get, patch_node), lib/commands.sh (RUN_AGAIN, attempt), lib/lib.sh (STATE, die), lib/wait.sh (awaiting).
# Uses lib/words.sh (last_error_line), turns/served-ports.sh (open_served_ports), turns/turn-record.jq (JQ_TURN_RECORD).

# The annotation's name, which turn-record.jq has too.
TURN=kubeadm-ha/turn
# Earlier releases created this file when a node had cordoned itself.
CORDONED=$STATE/cordoned

# read_turn NODE: prints the record, or `null`.
read_turn() {
  api_get "/api/v1/nodes/$1" | jq -c "$JQ_TURN_RECORD"' turn'
}

# is_resumed NODE KIND CALLER: succeeds if an earlier, interrupted turn of this kind and this caller has cordoned the node.
is_resumed() {
  read_turn "$1" | jq -e --arg kind "$2" --arg by "$3" '.cordon and .kind == $kind and .by == $by' >/dev/null
}

# open_turn NODE CALLER VERDICT: writes the record that the verdict (verdict.jq) has planned, and cordons the Node if the turn needs that.
open_turn() {
  change_turn "$1" 'opening_patch($verdict; $by)' --arg by "$2" --argjson verdict "$3"
}

# cordon_node NODE KIND CALLER: begins a turn of this kind, or continues one that has begun. A node that the user has cordoned stays so.
cordon_node() {
  change_turn "$1" 'cordoning_patch($kind; $by)' --arg kind "$2" --arg by "$3"
}

# record_emergency NODE CALLER: tries once to record a restart that was not checked.
record_emergency() {
  attempt patch_turn "$1" 'emergency_patch($by)' --arg by "$2"
}

record_drained() {
  change_turn "$1" drained_patch
}

# return_node NODE: lets the node take pods again, if a turn has cordoned it.
return_node() {
  change_turn "$1" returning_patch
}

# try_to_return_node NODE: does what return_node does, but in a single attempt, for a step that is ending.
try_to_return_node() {
  patch_turn "$1" returning_patch
}

# close_turn NODE: works like return_node, and also deletes the record.
close_turn() {
  change_turn "$1" closing_patch
}

# return_this_node: puts this host back into service. It opens the ports that the load balancers forward to, and calls return_node.
return_this_node() {
  open_served_ports
  # If an earlier release has cordoned the node, that cordon is first entered in the record, so that return_node removes it.
  if [[ -f $CORDONED ]]; then
    change_turn "$HOST_NAME" own_cordon_patch
    rm "$CORDONED"
  fi
  return_node "$HOST_NAME"
}

# change_turn NODE PATCH-FUNCTION [JQ-OPTION...]: applies the patch that this function of turn-record.jq makes of the Node. A failed request
# is retried for three minutes, because the cause may be a webhook whose pod has just been evicted.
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

# patch_turn NODE PATCH-FUNCTION [JQ-OPTION...]: makes one attempt of change_turn.
patch_turn() {
  local node patch
  node=$(api_get "/api/v1/nodes/$1") || return 1
  patch=$(jq -c "${@:3}" "$JQ_TURN_RECORD $2" <<<"$node") || return 1
  [[ -z $patch ]] || patch_node "$1" "$patch"
}
