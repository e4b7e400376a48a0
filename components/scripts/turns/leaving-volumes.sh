# Keeps a run from removing a node that has the only copy of a PersistentVolume's data, such as a local volume.
# shellcheck disable=SC2016 # These variables are jq's.
# Uses lib/commands.sh (RUN_AGAIN, cannot_check), lib/json.sh (json_list), lib/lib.sh (die, not_checked, warn), lib/wait.sh (wait_until).
# Uses lib/words.sh (first_lines, in_one_line), turns/survey.sh (ask_survey, survey).

# check_volumes LEAVING LOST: ends the step if the leaving nodes have the only copy of a volume that the user has not given up. LOST has
# those of the leaving nodes that are lost already, whose volumes only get a warning. Both arguments are names of nodes, a line each.
check_volumes() {
  local found blocking lost
  if ! wait_until 60 "the API" survey nodes pods volumes; then
    # If all leaving nodes are lost already, no data can be saved any more, so a failed check is only a warning.
    [[ $1 == "$2" ]] || cannot_check "which volumes the leaving nodes have, so none has left" "see that the API answers"
    not_checked "which volumes the lost machines had" "\`kubectl describe pv\` shows each volume's node affinity"
    return
  fi
  # Each line is `lost CLAIM (the volume VOLUME on NODES)` if the data are given up or gone, and otherwise begins with `blocking`.
  found=$(ask_survey 'volumes_only_on($leaving)[] | (if is_written_off($lost) then "lost" else "blocking" end) as $effect
    | "\($effect) \(.claim) (the volume \(.volume) on \(.nodes | join(", ")))"' --argjson leaving "$(json_list "$1")" --argjson lost "$(json_list "$2")")
  blocking=$(sed -n 's/^blocking //p' <<<"$found")
  lost=$(sed -n 's/^lost //p' <<<"$found")
  [[ -z $blocking ]] || refuse_loss_of_volumes "$blocking"
  [[ -z $lost ]] || warn "the cluster loses the data of these claims: $(in_one_line "$lost" 50)" \
    "follow kubeadm-ha/docs/operate/volume-backups.md#after-the-death-of-a-node before you delete a claim: otherwise its directory is deleted when the machine returns"
}

# refuse_loss_of_volumes LINES: ends the step. Each line is `CLAIM (the volume VOLUME on NODES)`.
refuse_loss_of_volumes() {
  local commands claims
  commands=$(sed 's/.* on //; s/[,)].*//' <<<"$1" | sort -u | sed 's/.*/`kubeadm-ha volumes empty &`/' | paste -sd , | sed 's/,/ and /g')
  claims=$(cut -d ' ' -f 1 <<<"$1" | paste -sd , | sed 's/,/, /g')
  die "no remaining node could use the data of these claims, so no node was drained:
$(first_lines "    ${1//$'\n'/$'\n'    }")" "put the node back into the stack file, and run \`pulumi up\`, which creates any new nodes. Then run\
 $commands, and remove the node again. Or give the data up: set kubernetes.rollout.mayLoseVolumes: [$claims], then $RUN_AGAIN"
}
