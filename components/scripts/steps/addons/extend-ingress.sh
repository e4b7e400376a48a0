# Begins a move of Traefik: starts it on NODES, and leaves its present pods as they are. The load balancers switch after this step, and the
# step apply-manifests then removes the pods of the former nodes (docs/develop/design.md#forwarded-ports).
# Uses addons/applied-addons.sh (addon_marks, write_marks), addons/fields.sh (field_manager), addons/ingress.jq (JQ_INGRESS).
# Uses addons/manifests.sh (OWNER_ANNOTATION), addons/workloads.sh (pause_unless), api/kube.sh (ADMIN_CONF, kube).
# Uses lib/commands.sh (RUN_AGAIN, run_logged), lib/lib.sh (die), lib/wait.sh (wait_until).
: "${HOST_NAME:?}" "${NODES:?}"

# This is kubeadm's kubeconfig. Ours may already have a new endpoint, which only answers once the load balancers are configured.
# shellcheck disable=SC2034 # kube reads it.
ADMIN_CONF=/etc/kubernetes/admin.conf
# The nodes may have to pull Traefik's image.
TRAEFIK_START_SECONDS=300

main() {
  local daemon_set extended
  daemon_set=$(kube -n kube-system get daemonset traefik --ignore-not-found -o json) ||
    die "Traefik cannot move to its new nodes, because the API does not answer; the load balancers were not changed" \
      "see \`kubeadm-ha status\`, then $RUN_AGAIN; or leave Traefik where it is, with a pool of its present nodes in ingress.pool"
  [[ -n $daemon_set ]] || return 0
  extended=$(traefik_also_on "$NODES" "$daemon_set")
  mark_ingress_as_stale || die "the record of the add-ons cannot be written; Traefik and the load balancers were not changed" \
    "see that no webhook or policy refuses Secrets in kube-system, then $RUN_AGAIN"
  # With the add-ons' field manager, the next application of the add-on undoes all of this change.
  run_logged kube apply --server-side --force-conflicts "--field-manager=$(field_manager addons)" -f - <<<"$extended"
  wait_until "$TRAEFIK_START_SECONDS" "Traefik on its new nodes" pause_unless traefik_answers_on "$NODES" ||
    die "Traefik does not get Ready on $(nodes_without_traefik "$NODES" | paste -sd ' '); the load balancers still use its former nodes" \
      "\`kubectl -n kube-system describe pods -l k8s-app=traefik\` shows why; correct that, then $RUN_AGAIN"
  # Until then the new pods count as unavailable, and the rollout of apply-manifests would replace all of them at once.
  sleep "$(jq '.spec.minReadySeconds // 0' <<<"$daemon_set")"
}

# mark_ingress_as_stale: makes apply-manifests restore the DaemonSet even if the user reverts the stack file after a failed run.
mark_ingress_as_stale() {
  local lines
  lines=$(addon_marks) || return 1
  { sed '/^kubeadm-ha\.ingress /d; /^$/d' <<<"$lines" && echo "kubeadm-ha.ingress stale"; } | write_marks
}

# traefik_also_on NAMES DAEMON-SET: prints the DaemonSet for these nodes, and for those that have a pod now.
traefik_also_on() {
  traefik_pods | jq -c --arg names "$1" --argjson installed "$2" --arg owner "$OWNER_ANNOTATION" \
    "$JQ_INGRESS"' . as $pods | $installed | also_on($names | split(" "); $pods; $owner)'
}

traefik_pods() {
  kube -n kube-system get pods -l k8s-app=traefik -o json
}

# traefik_answers_on NAMES: succeeds if Traefik is Ready on one of these nodes at least, and on all of them that are Ready.
traefik_answers_on() {
  local missing
  missing=$(nodes_without_traefik "$1") && [[ -z $missing ]]
}

# nodes_without_traefik NAMES: prints those of these nodes that the step still waits for.
nodes_without_traefik() {
  { kube get nodes -o json && traefik_pods; } |
    jq -rs --arg names "$1" "$JQ_INGRESS"' . as [$nodes, $pods] | $names | split(" ") | without_ready_pod($nodes; $pods)'
}
