# Finds the addresses that pod-paths.sh tests, and sums up the results.
# Needs columns.jq.

# Takes a CiliumNode, and gives a line `NODE HEALTH-ADDRESS ROUTER-ADDRESS` for each IP family.
def cilium_targets: (.spec.health | .ipv4, .ipv6 | values) as $health
  | [.metadata.name, $health,
    (.spec.addresses[]? | select(.type == "CiliumInternalIP").ip | select(contains(":") == ($health | contains(":"))))]
  | map(as_word) | join(" ");

# Takes a line `NODE ADDRESS true|false [LOSS]`.
def ping_result: split(" ") | {node: .[0], isIpv6: (.[1] | contains(":")), answers: (.[2] == "true"), loss: (.[3] | tonumber? // null)};

# Takes the results, and gives the reading. With dual stack a node has a result for each IP family, and only counts as reached if both
# families answer. `reachedOnlyByIpv4` names the nodes that only fail by IPv6, and `pingLoss` has those that answer pings by IPv4.
def pods_reached: map(select(.answers | not)) as $failed
  | ($failed | map(select(.isIpv6).node) - map(select(.isIpv6 | not).node) | unique) as $half
  | (map(select(.loss and (.isIpv6 | not)) | {(.node): .loss}) | add) as $losses
  | {podsReached: ((map({(.node): true}) + ($failed | map({(.node): false})) | add) // {})}
    + if $half == [] then {} else {reachedOnlyByIpv4: $half} end
    + if $losses then {pingLoss: $losses} else {} end;
