# Reads the state of the Cilium that `network.cni.plugin: cilium` installs, and waits for its agents.
# Uses api/kube.sh (kube), lib/lib.sh (as_number), lib/wait.sh (wait_for_output).

# cilium_daemon: prints the DaemonSet of Cilium's agents in JSON, or nothing if there is none.
cilium_daemon() {
  kube -n kube-system get daemonset cilium --ignore-not-found -o json
}

# has_own_cilium: succeeds if the cluster has a Cilium that kubeadm-ha has installed.
has_own_cilium() {
  [[ $(kube -n kube-system get daemonset cilium --ignore-not-found -o 'jsonpath={.spec.template.metadata.annotations}') == *kubeadm-ha/configuration* ]]
}

# wait_for_cilium COMMAND: waits until the agents are ready and have the current settings. The command prints the nodes not to wait for,
# such as nodes that are down. Agents are replaced a few at a time, so the time limit starts again whenever the rollout makes progress.
wait_for_cilium() {
  local behind=''
  until [[ $behind == 0 ]]; do
    behind=$(wait_for_output 180 "Cilium's agents" fewer_agents_behind "$1" "$behind") || return 1
  done
}

# fewer_agents_behind COMMAND LAST-COUNT: prints the number of agents that are outdated or not ready, less one for each node that the
# command prints. It fails unless that is lower than LAST-COUNT, which is empty at first.
fewer_agents_behind() {
  local spared behind
  spared=$("$1") || return 1
  # The status only counts once the controller has seen the present spec. The result is the larger of two numbers: the agents that are
  # outdated, and those that are not ready.
  behind=$(cilium_daemon | jq --argjson spared "$(sort -u <<<"$spared" | grep -c .)" '
    select(.status.observedGeneration >= .metadata.generation) | .status
    | [0, .desiredNumberScheduled - $spared - (.updatedNumberScheduled // 0, .numberReady)] | max' | as_number) || return 1
  [[ -n $behind ]] || return 1
  if [[ -n $2 ]] && ((behind >= $(as_number "$2"))); then return 1; fi
  printf %s "$behind"
}

cilium_operator_runs() {
  [[ $(kube -n kube-system get deployment cilium-operator -o 'jsonpath={.status.readyReplicas}' | as_number) -gt 0 ]]
}
