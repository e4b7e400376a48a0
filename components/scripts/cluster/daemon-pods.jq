# Takes a pod, and gives its state: `ready`, `crashed`, or `starting` and what it waits for. A pod that had to be started again counts as
# crashed, even if it is ready now.
def daemon_pod_state: [(.status.initContainerStatuses, .status.containerStatuses)[]?] as $containers
  | if any($containers[]; .restartCount > 0) then "crashed"
    elif any(.status.conditions[]?; .type == "Ready" and .status == "True") then "ready"
    else "starting \([$containers[].state.waiting.message | values] | first // "")" end;
