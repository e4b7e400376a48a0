# What the steps of load balancers share.

KEEPALIVED=/etc/keepalived/keepalived.conf

# start_keepalived: it is stopped again if it takes the virtual IP from another load balancer, whose VRRP packets it does not receive.
start_keepalived() {
  local elsewhere=no seconds
  # It takes the address after its check has passed twice, and almost four advertisements were missed.
  seconds=$(awk '$1 == "advert_int" { print int(4 * $2) }' "$KEEPALIVED" 2>>"$LOG") || true
  if tcp_open "$VIRTUAL_IP" "$PORT"; then elsewhere=yes; fi
  run_logged systemctl restart keepalived
  if [[ $elsewhere == yes ]] && wait_until $((seconds + 4)) "the virtual IP" has_address "$VIRTUAL_IP"; then
    run_logged systemctl stop keepalived
    return 1
  fi
}

# The addresses of keepalived's peers, one a line.
peers() {
  awk '/}/ { inside = 0 } inside && $1 != "#" { print $1 } /unicast_peer/ { inside = 1 }' <<<"${KEEPALIVED_CONFIG:-$(<"$KEEPALIVED")}"
}

# link_address ADDRESS [own]: of the other machine that answers for it in this network, if there is one.
link_address() {
  # What this host remembers may be old.
  run_logged ip -4 neighbour flush to "$1" dev "$INTERFACE"
  if [[ ${2:-} == own ]]; then
    # A connection to an address of this host would not leave it.
    run_logged ip -4 neighbour replace "$1" dev "$INTERFACE" use
    sleep 1
  else
    tcp_open "$1" "$PORT" || true
  fi
  ip -4 neighbour show to "$1" dev "$INTERFACE" | awk '$2 == "lladdr" { print $3 }'
}

# ready ADDRESS PORT: does an API server of this cluster say there that it is ready? Otherwise the reason, on standard
# error. Every API server's certificate has the name "kubernetes".
ready() {
  curl -sS -f -o /dev/null -m 5 --noproxy '*' --cacert "$PKI/ca.crt" --connect-to "::$1:$2" https://kubernetes/readyz
}

# server_states BACKEND: in HAProxy's statistics, a line for each of its servers: name and state. The fields of "show stat" are named in its first line.
server_states() {
  socat -T 2 stdio /run/haproxy.sock <<<'show stat' | awk -F, -v backend="$1" '
    NR == 1 { for (i = 1; i <= NF; i++) if ($i == "status") column = i; next }
    $1 == backend && $2 != "BACKEND" && $column != "no check" { print $2, $column }'
}
