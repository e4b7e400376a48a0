# Takes a pod, and gives `ready`, or says why it is not. A pod that had to be started again does not count as ready.
def trial_condition: [(.status.initContainerStatuses, .status.containerStatuses)[]?] as $containers
  | if any($containers[]; .restartCount > 0) then "does not stay up"
    elif any(.status.conditions[]?; .type == "Ready" and .status == "True") then "ready"
    else "is not ready \([$containers[].state.waiting.message | values] | first // "")" end;
