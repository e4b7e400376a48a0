# Reads and changes the record of a node's turn (turn-record.sh). The record is JSON with these fields:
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

def turn_annotation: "kubeadm-ha/turn";
def is_cordoned: .spec.unschedulable == true;

# These functions take a record. well_typed drops the fields that are unknown or have another type.
def well_typed: {kind: "string", by: "string", since: "number", cordon: "boolean", ready: "object", disturbs: "array",
  drained: "boolean", emergency: "boolean", undrainable: "array"} as $types
  | with_entries(select((.value | type) == $types[.key]));
# Only our own commands are allowed in `by`, because messages tell the user to run that command again.
def by_us: if .by | IN(null, "pulumi up", "kubeadm-ha " + ("maintenance", "restart-pods", "convert")) then . else .by = "pulumi up" end;
def without_control_characters: walk(if type == "string" then gsub("\\p{Cc}"; "?") else . end);
def implies_cordon: .cordon or .kind == "drain" or .kind == "remove";
def as_returned: {kind: "returned", by, since, ready};

# Takes a Node's annotations, and gives the record or null. Earlier releases wrote the annotations `leaving` and `converting` instead.
def stored_record: [
  (.[turn_annotation] | strings | fromjson? | objects | well_typed | by_us | without_control_characters),
  (.["kubeadm-ha/leaving"] | strings | {kind: "leaving", by: "pulumi up", cordon: true}),
  (.["kubeadm-ha/converting"] | strings | {kind: "drain", by: "kubeadm-ha convert", cordon: (. == "schedulable")})][0];

# Takes a Node, and gives its record or null. If the user has lifted the turn's cordon, the turn counts as `returned`.
def turn: is_cordoned as $cordoned | .metadata.annotations // {} | stored_record
  | if implies_cordon and ($cordoned | not) then as_returned else . end;

# Takes a Node, and gives the merge patch that stores $new as its record, or nothing if it has that record. null deletes the record. The
# patch also deletes the annotations of earlier releases, and cordons or uncordons the Node as the field `cordon` says.
def patch_to($new): turn as $old | select($new != $old)
  | {metadata: {annotations: {
      (turn_annotation): (if $new then $new | tojson else null end), "kubeadm-ha/leaving": null, "kubeadm-ha/converting": null}}}
    + if $new.cordon then {spec: {unschedulable: true}} elif $old.cordon then {spec: {unschedulable: null}} else {} end;

def begun_by($by): {$by, since: (now | floor)};

# The functions below take a Node, and give the patch for one change of its record. A turn that finds the Node cordoned by the user leaves
# `cordon` false, so that its end leaves the user's cordon alone.
def opening_patch($verdict; $by):
  patch_to($verdict.record + begun_by($by) + {cordon: (turn.cordon or ($verdict.cordons and (is_cordoned | not)))});
# A record that exists keeps its `by` and `since`.
def cordoning_patch($kind; $by): patch_to(begun_by($by) + turn + {$kind, cordon: (turn.cordon or (is_cordoned | not))});
def emergency_patch($by): patch_to(turn + {kind: "restart"} + begun_by($by) + {emergency: true});
def drained_patch: patch_to(turn + {drained: true});
def own_cordon_patch: patch_to(turn + {cordon: true});
# The record only stays if it has `ready`, because the end of the turn must then wait for those applications.
def returning_patch: patch_to(turn | if .ready then as_returned else null end);
def closing_patch: patch_to(null);
