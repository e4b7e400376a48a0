# The load balancers can forward ports, such as those of the ingress, to the nodes. These functions close such ports on this node during its
# turn, and open them afterwards (docs/develop/design.md#forwarded-ports). A closed port refuses new connections, so a load balancer tries
# the next node at once. Open connections go on.
#
# SERVED_PORTS has a line `ADDRESS PORT PEER...` for each port. ADDRESS is this node's, so `${SERVED_PORTS%% *}` gives that address.
# The peers are the addresses of some other nodes that serve the port.
# Uses lib/baseline.sh (without_baseline), lib/commands.sh (attempt, run_logged), lib/files.sh (write_if_changed), lib/flush.sh (end_work).
# Uses lib/lib.sh (STATE, note), lib/ports.sh (tcp_open), lib/wait.sh (wait_until).
# Reads the parameters SERVED_PORTS.

# Both files only exist while the ports are closed. The first has the rules. The second is a drop-in for the kubelet, which loads the rules
# again after a reboot, before any pod starts. That way, no connection arrives before the node has passed its smoke test.
CLOSED_PORTS=$STATE/closed-ports.nft
CLOSED_PORTS_UNIT=/etc/systemd/system/kubelet.service.d/kubeadm-ha-ports.conf
# How long the step waits for open connections. Browsers keep idle connections for minutes, so a busy node always needs this time.
OPEN_CONNECTIONS_SECONDS=30

# close_served_ports: closes the ports, and waits for the open connections to end. A port that no other node serves stays open: closing it
# would cause a certain outage, while this node may well keep serving it during its turn.
close_served_ports() {
  local ports
  [[ -n $SERVED_PORTS ]] || return 0
  ports=$(ports_served_elsewhere)
  if [[ -z $ports ]]; then
    # An interrupted step may have closed the ports.
    open_served_ports
    return
  fi
  note "refusing new connections to the ports ${ports//$'\n'/ }"
  without_baseline refuse_connections "$ports"
  # The only other node with a port may have closed it at the same moment. This node then opens its ports again.
  if [[ $(ports_served_elsewhere) != "$ports" ]]; then
    open_served_ports
    return
  fi
  wait_until "$OPEN_CONNECTIONS_SECONDS" "the open connections" has_no_connections "$ports" || note "some connections are still open"
}

# ports_served_elsewhere: prints the ports at which at least one peer accepts connections now, one per line.
ports_served_elsewhere() {
  local port peers peer
  while read -r _ port peers; do
    for peer in $peers; do
      if tcp_open "$peer" "$port"; then
        echo "$port"
        break
      fi
    done
  done <<<"$SERVED_PORTS" | sort -u
}

# refuse_connections PORTS: loads the rules that reset new connections. They match a connection's original destination, because a node port
# or a host port is translated before they run.
refuse_connections() {
  local hook chains=''
  for hook in input forward output; do
    chains+="  chain $hook {
    type filter hook $hook priority filter - 10; policy accept;
    tcp flags & (syn | ack) == syn ct original ip daddr ${SERVED_PORTS%% *} ct original proto-dst { ${1//$'\n'/, } } reject with tcp reset
  }
"
  done
  # The file creates the table before it deletes it, so that loading works whether or not the table exists.
  write_if_changed "$CLOSED_PORTS" 0600 "table ip kubeadm-ha-ports
delete table ip kubeadm-ha-ports
table ip kubeadm-ha-ports {
$chains}"
  write_if_changed "$CLOSED_PORTS_UNIT" 0644 "# Written by kubeadm-ha.
[Service]
ExecStartPre=-/usr/sbin/nft -f $CLOSED_PORTS"
  run_logged systemctl daemon-reload
  run_logged nft -f "$CLOSED_PORTS"
}

# has_no_connections PORTS: succeeds if none of the ports has an established connection.
has_no_connections() {
  local port
  for port in $1; do
    [[ -z $(conntrack -L -p tcp --state ESTABLISHED --orig-dst "${SERVED_PORTS%% *}" --orig-port-dst "$port" 2>/dev/null) ]] || return 1
  done
}

# open_served_ports: removes the rules. It never fails, because it also runs after a failure and in the teardown.
open_served_ports() {
  [[ -f $CLOSED_PORTS ]] || return 0
  note "accepting the load balancers' connections again"
  rm -f "$CLOSED_PORTS_UNIT"
  attempt systemctl daemon-reload
  attempt nft delete table ip kubeadm-ha-ports
  end_work "$CLOSED_PORTS"
}
