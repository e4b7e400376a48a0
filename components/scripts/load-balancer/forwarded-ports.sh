# Reports which nodes serve the ports that a load balancer forwards (`loadBalancer.ports`), for `kubeadm-ha status` and the metrics. In the
# configuration of HAProxy or nginx, each such port has a section called port-NAME.
# Uses lib/json.sh (json_list_under, json_object), lib/lib.sh (LOG), lib/ports.sh (tcp_open).

# port_states: prints `NAME NODE up` or `NAME NODE down` for each node of each forwarded port.
port_states() {
  if grep -qs '^listen port-' /etc/haproxy/haproxy.cfg && systemctl is-active -q haproxy; then
    # HAProxy's statistics are CSV, whose first line names the fields. Each other line begins with a section and a server, or a summary.
    socat -T "${READ_SECONDS:-2}" stdio /run/haproxy.sock <<<'show stat' | awk -F, '
      NR == 1 { for (i = 1; i <= NF; i++) if ($i == "status") column = i; next }
      $2 !~ /^(FRONTEND|BACKEND)$/ && sub(/^port-/, "", $1) { if ($column ~ /^UP/) print $1, $2, "up"; else print $1, $2, "down" }'
  elif grep -qs '^  upstream port-' /etc/nginx/nginx.conf && systemctl is-active -q nginx; then
    # In nginx's `upstream port-NAME`, each line `server ADDRESS:PORT …` ends with the comment `# node NODE`.
    awk '$1 == "upstream" { name = substr($2, 6) } / # node / { print name, $NF, $2 }' /etc/nginx/nginx.conf | try_nodes | sort
  fi
}

# try_nodes < LINES: turns lines `NAME NODE ADDRESS:PORT` into states by connecting to all at once, because nginx reports no states.
try_nodes() {
  local name node target
  while read -r name node target; do
    if tcp_open "${target%:*}" "${target#*:}"; then echo "$name $node up"; else echo "$name $node down"; fi &
  done
  wait
}

# read_ports: prints a line of JSON for `kubeadm-ha status`, or nothing without forwarded ports.
read_ports() {
  local name node state up
  { port_states 2>>"$LOG" || true; } | while read -r name node state; do
    if [[ $state == up ]]; then up=true; else up=false; fi
    json_object name="$name" node="$node" up:="$up"
  done | json_list_under forwardedPorts
}

port_metrics() {
  { port_states 2>>"$LOG" || true; } | awk -v metric=kubeadm_ha_forwarded_port_up '
    NR == 1 { print "# HELP " metric " Whether a node serves a port that this load balancer forwards.\n# TYPE " metric " gauge" }
    { print metric "{port=\"" $1 "\",node=\"" $2 "\"} " ($3 == "up" ? 1 : 0) }'
}
