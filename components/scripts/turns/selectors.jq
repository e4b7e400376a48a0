# Evaluates Kubernetes' label selectors and node affinities. Each function takes the selector or the terms as its input.

# Does an expression of a selector hold for these labels?
def holds($labels): $labels[.key] as $value | .operator as $operator
  | if $operator == "In" then $value != null and (.values | index([$value])) != null
    elif $operator == "NotIn" then $value == null or (.values | index([$value])) == null
    elif $operator == "Exists" then $value != null
    elif $operator == "DoesNotExist" then $value == null
    # Gt and Lt compare numbers, and do not hold if either side is no number.
    else [$value, .values[0] | tonumber?] | length == 2 and if $operator == "Gt" then .[0] > .[1] else .[0] < .[1] end end;

# Does a label selector select these labels? An empty selector selects everything, and a missing selector nothing.
def selects($labels): . != null and all(.matchLabels // {} | to_entries[]; $labels[.key] == .value) and all(.matchExpressions[]?; holds($labels));

# Does any term of a node affinity match this node?
def matches($node): any(.[]; [(.matchExpressions[]? | holds($node.labels)), (.matchFields[]? | holds({"metadata.name": $node.name}))]
  | length > 0 and index(false) == null);
