# Keeps kubeadm-ha's annotations of all Nodes as one request has read them, so that no Node needs a request of its own.
# Uses api/kube.sh (kube), lib/columns.jq (JQ_COLUMNS), turns/turn-record.jq (JQ_TURN_RECORD), turns/turn-record.sh (TURN).

# The annotations, each under `NODE KEY`. Of the annotation TURN, this only has the command that began the turn.
declare -gA ANNOTATIONS=()

# read_annotations: fills ANNOTATIONS with one request.
read_annotations() {
  local lines node key value
  # The jq function `turn` gives the checked record of a Node's turn, which replaces the raw annotation.
  lines=$(kube get nodes -o json | jq -r --arg turn "$TURN" "$JQ_COLUMNS $JQ_TURN_RECORD"'.items[]
    | "\(.metadata.name) \(.metadata.annotations + {($turn): turn.by} | to_entries[] | select(.key | startswith("kubeadm-ha/")) | "\(.key) \(.value | as_line)")"')
  while read -r node key value; do
    ANNOTATIONS["$node $key"]=$value
  done <<<"$lines"
}

# annotation_of NODE KEY: prints the annotation's value, or nothing.
annotation_of() {
  printf '%s' "${ANNOTATIONS["$1 $2"]:-}"
}

# annotation_is NODE KEY VALUE: succeeds if the annotation has this value. A missing one counts as empty. It forks no subshell, and so suits
# loops over all Nodes.
annotation_is() {
  [[ ${ANNOTATIONS["$1 $2"]:-} == "$3" ]]
}
