# Sums up what `judge` says about each application into the verdict on a whole turn, for clearance.sh and turn.sh.
# Needs selectors.jq, placement.jq, health.jq, budgets.jq, judgement.jq, recovery.jq.

# Takes the applications that block the turn, and says what they mean for it.
#   state       `clear` if there are none, `wait` if waiting may help against all, or else `stop`
#   blocking    their names
#   reasons     why each blocks
#   fixes       the particular fixes
#   waivable    the names of those without a particular fix, for which the user is offered to accept an interruption
#   otherTurns  the other nodes that have a turn now
def clearance($turn): {
  state: (if . == [] then "clear" elif all(.[]; .mayClear) then "wait" else "stop" end),
  blocking: (map(.application) | join(", ")),
  reasons: map("the \(.kind) \(.application): \(.why)"),
  fixes: (map(.fix | values) | unique | join("; ")),
  waivable: (map(select(.fix | not).application) | join(" ")),
  otherTurns: (busy_nodes($turn) | map("\(.name) (\(.turn.by))") | join(", "))};

# What the turn's record must say about the cluster before the turn. turn-record.jq explains the fields.
def planned_record($turn): {kind: $turn.kind, ready: ready_counts($turn.nodes[0])}
  + if $turn | is_drain then {} else {disturbs: [pods_of($turn)[] | select(.disturbed).uid]} end
  + if $turn.kind != "restart" then {}
    else {undrainable: [judge($turn + {kind: "drain", unplanned: true})[] | select(.holds or .effect == "blocks").application]} end;

# Takes all applications that the turn affects, and says what it does once it is clear.
#   drain    the turn as move_pods takes it, or null if no pod is evicted
#   cordons  whether the Node is cordoned
#   pauses   a text for each application that is interrupted, such as one with a single replica
#   record   see planned_record
def turn_plan($turn): (($turn.dead | not) and any(.[]; .evict != [] or .holds or .awaits != [])) as $moves | {
  drain: (if ($turn | is_drain) or $moves then $turn + {unguarded: map(select(.excused).id)} else null end),
  cordons: (($turn | is_drain) or ($moves and all(.[]; .cordons))),
  pauses: map(select(.effect == "pauses" or .effect == "ends") | "the \(.kind) \(.application) \(.effect) (\(.why))"),
  record: planned_record($turn)};

def verdict($turn): judge($turn) | (map(select(.effect == "blocks")) | clearance($turn)) + turn_plan($turn);
