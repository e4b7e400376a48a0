# Gives what a CHOOSER prints for evict_pods (drain.sh), if no pod is held back. Its memory is the list of the UIDs of the first round.
# Later rounds ignore new pods, because a pod that tolerates the cordon may come back again and again.

# Takes pods with the fields of survey.jq, and gives the memory, and a line for each of the pods with these UIDs.
def eviction_round($uids): $uids,
  (.[] | select(.uid | IN($uids[])) | "\(if .ending then "ending" else "evict" end) \(.namespace) \(.name) \(.uid) has \(.grace) s to end");

# Takes the API's list of a node's pods, and gives those that are unfinished, except static pods and those of DaemonSets.
def evictable_pods: [.items[] | select(.status.phase != "Succeeded" and .status.phase != "Failed")
  | select(all(.metadata.ownerReferences[]?; .kind != "DaemonSet" and .kind != "Node"))
  | (.metadata | {namespace, name, uid, ending: .deletionTimestamp}) + {grace: .spec.terminationGracePeriodSeconds}];

# The round of a node that drains itself. It leaves out a pod that is stuck in Terminating at the beginning: its grace period ended more
# than 300 s ago. Such a pod must not hold up this drain, which may be undoing a failed change.
def own_pods_round($memory): evictable_pods | eviction_round($memory // map(select(.ending | . == null or now - fromdate <= 300).uid));
