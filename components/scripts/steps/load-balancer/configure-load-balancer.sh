# Configures HAProxy or nginx (KIND) on a load balancer, without closing a connection. Then it configures keepalived, which keeps the
# virtual IP on one of the load balancers. The step runs on one host after the other. components/steps/ describes each parameter:
# - BALANCER_CONFIG and KEEPALIVED_CONFIG are the texts of the two configurations. Each program tests its text before it is installed.
# - BALANCER_CHECK is the script with which keepalived checks this load balancer.
# - GUARD_PROGRAM and NODE_GUARD_PROGRAM are the guards that reset connections to sick API servers and nodes; empty for no guard.
# - VRRP_HOSTS and TAKEOVER_SECONDS are read by virtual-ip.sh.
# Uses guard/guards.sh (install_guard, remove_guard), lib/baseline.sh (add_service_to_baseline, add_to_baseline).
# Uses lib/commands.sh (RUN_AGAIN, cannot_check, run_logged, unmask).
# Uses lib/files.sh (contains, is_ours, keep_original, return_original, set_access, write_if_changed).
# Uses lib/key-digests.sh (refuse_dropped_keys), lib/lib.sh (LIBRARY, LOG, PKI, STATE, die, note, owner), lib/ports.sh (tcp_open).
# Uses lib/reload.sh (RELOAD_NEEDED, need_reload, reload_if_needed, write_cluster_ca, write_unit), lib/wait.sh (wait_until).
# Uses load-balancer/backends.sh (any_ready, backends_in, ready), load-balancer/teardown-load-balancer.sh (OWN_LOAD_BALANCER).
# Uses load-balancer/virtual-ip.sh (mac_address_of, start_keepalived, vrrp_peers).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${KIND:?}" "${PORT:?}" "${CA_CERTIFICATE:?}" "${BALANCER_CONFIG:?}" "${DROPPED_KEYS:=}"
: "${BALANCER_CHECK:?}" "${VIRTUAL_IP?}" "${VRRP_HOSTS?}" "${TAKEOVER_SECONDS?}" "${KEEPALIVED_CONFIG?}" "${FORWARDED_PORTS:=}"
: "${GUARD_PROGRAM:=}" "${NODE_GUARD_PROGRAM:=}"

CHECK=$LIBRARY/check-load-balancer
TRUSTED_CA=$PKI/trusted-ca.pem
KEEPALIVED=/etc/keepalived/keepalived.conf
VRRP_RULES=/etc/keepalived/kubeadm-ha.nft
# The link's check (check-link.sh) keeps its verdict in this directory, and hears the peers' offers at this UDP port.
LINK_DIRECTORY=/run/kubeadm-ha-link
OFFER_UDP_PORT=8405
declare -A CONFIGS=([haproxy]=/etc/haproxy/haproxy.cfg [nginx]=/etc/nginx/nginx.conf)

main() {
  local interface endpoint_changes=no
  read -r _ interface _ < <(ip -4 -oneline address show to "$ADDRESS")
  # The endpoint changes if our keepalived is configured, but has another virtual IP, or if nothing listens on PORT here yet. The host that
  # holds the virtual IP may get that change later than this host, so configure_virtual_ip must then not wait for the new endpoint.
  if is_ours "$KEEPALIVED" && ! { virtual_ip_is_configured && tcp_open 127.0.0.1 "$PORT"; }; then endpoint_changes=yes; fi
  # Only a host that has joined the cluster as a node has this file.
  if [[ -f $STATE/joined ]]; then refuse_other_load_balancer; fi
  # On a control plane node, this file tells a later run that the load balancer is ours, and may be removed.
  [[ $(owner) != *" control-plane" ]] || write_if_changed "$OWN_LOAD_BALANCER" 0600 "$KIND"
  [[ -z $FORWARDED_PORTS ]] || refuse_taken_ports
  refuse_running_predecessors "$VRRP_HOSTS" "$PORT"
  configure_balancer
  if [[ -n $GUARD_PROGRAM ]]; then install_guard api "$GUARD_PROGRAM"; else remove_guard api; fi
  if [[ -n $NODE_GUARD_PROGRAM ]]; then install_guard nodes "$NODE_GUARD_PROGRAM"; else remove_guard nodes; fi
  if [[ -n $VIRTUAL_IP ]] && ! virtual_ip_is_configured; then refuse_taken_address "$interface"; fi
  if [[ -n $VIRTUAL_IP ]]; then configure_virtual_ip "$interface" "$endpoint_changes"; else remove_virtual_ip; fi
}

# virtual_ip_is_configured: succeeds if keepalived's configuration has this virtual IP, whichever host holds the address now.
virtual_ip_is_configured() {
  grep -qsF " $VIRTUAL_IP/32 " "$KEEPALIVED"
}

# refuse_other_load_balancer: ends the step if an adopted control plane node runs the user's own load balancer, on which the previous
# endpoint depends. The preflight would miss that, because it does not check the ports of a node that has joined.
refuse_other_load_balancer() {
  local fix="put the new load balancer on dedicated hosts, or remove yours from this host first; this host's load balancer was not changed"
  if ! is_ours "${CONFIGS[$KIND]}" && systemctl is-active -q "$KIND"; then die "this host runs a $KIND that is not kubeadm-ha's" "$fix"; fi
  if [[ -n $VIRTUAL_IP ]] && ! is_ours "$KEEPALIVED" && systemctl is-active -q keepalived; then
    die "this host runs a keepalived that is not kubeadm-ha's" "$fix"
  fi
  if is_ours "${CONFIGS[haproxy]}" || is_ours "${CONFIGS[nginx]}" || ! tcp_open "$ADDRESS" "$PORT"; then return; fi
  die "another program listens on port $PORT" "choose another loadBalancer.port; this host's load balancer was not changed"
}

# refuse_taken_ports: ends the step if another program listens on one of the FORWARDED_PORTS, whose lines begin with `NAME PORT`. With such
# a conflict the load balancer could not start again, which would also cut off the API.
refuse_taken_ports() {
  local name port program
  while read -r name port _; do
    program=$(ss -Hltnp "sport = :$port" | sed -nE '1s/.*users:\(\("([^"]+)".*/\1/p')
    [[ -n $program ]] || continue
    if [[ $program == @(haproxy|nginx) ]] && is_ours "${CONFIGS[$program]}"; then continue; fi
    die "$program already listens on port $port, which the load balancer needs for $name" \
      "stop that program, or choose another port; this host's load balancer was not changed"
  done <<<"$FORWARDED_PORTS"
}

# configure_balancer: tests and installs the configuration of HAProxy or nginx, and waits until the service answers.
configure_balancer() {
  local config=${CONFIGS[$KIND]}
  refuse_dropped_keys "$DROPPED_KEYS" "$CA_CERTIFICATE"
  # need_reload leaves a reminder before the file changes, so that the reload also happens after an interruption.
  contains "$config" "$BALANCER_CONFIG" || need_reload "$KIND"
  write_cluster_ca "$CA_CERTIFICATE"
  # Only HAProxy's configuration refers to TRUSTED_CA, and only if the user has supplied the cluster's CA.
  if [[ $BALANCER_CONFIG == *"${TRUSTED_CA##*/}"* ]]; then trust_ca; fi
  refuse_losing_api_servers
  write_if_changed "$config.new" 0644 "$BALANCER_CONFIG"
  case $KIND in
    haproxy) run_logged haproxy -c -f "$config.new" ;;
    nginx) run_logged nginx -t -q -c "$config.new" ;;
  esac
  activate "$config"
  write_drop_in "$KIND"
  enable "$KIND"
  stop_other_kind
  load "$KIND"
  # A running keepalived uses the new check at once, and would give up the virtual IP if the service were not yet ready for it.
  # So the check is written only after the service has its new configuration.
  write_if_changed "$CHECK" 0755 "$BALANCER_CHECK"
  wait_until 20 "$KIND" answers ||
    die "$KIND does not answer on port $PORT" "journalctl -u $KIND"
}

# refuse_losing_api_servers: ends the step if the new configuration drops the only API servers that work. Even new control plane nodes could
# not help then, because they join through the load balancer. `working` collects the dropped servers that are ready.
refuse_losing_api_servers() {
  local kind wanted name address working=()
  wanted=$(backends_in <<<"$BALANCER_CONFIG" | cut -d ' ' -f 2)
  for kind in "${!CONFIGS[@]}"; do
    if ! is_ours "${CONFIGS[$kind]}" || ! systemctl is-active -q "$kind"; then continue; fi
    while read -r name address; do
      if ! grep -qxF "$address" <<<"$wanted" && ready "$address" 6443 2>>"$LOG"; then working+=("$name"); fi
    done < <(backends_in <"${CONFIGS[$kind]}")
  done
  ((${#working[@]} > 0)) || return 0
  wait_until 30 "an API server that stays" any_ready "$wanted" ||
    die "the only API servers that work are those of ${working[*]}, which this run removes; the load balancer was not changed" \
      "bring back a control plane that stays, then $RUN_AGAIN; or put ${working[*]} back into controlPlanes, and remove them in a later\
 run, when others work. To restore a snapshot on new hosts, switch ${working[*]} off, and keep their entries with \`gone: true\`"
}

# trust_ca: marks each of the cluster's CAs as a trust anchor, so that HAProxy accepts a chain that ends at an intermediate CA, or at either
# of two CAs during a rotation. Trusting the root instead would make HAProxy accept every server of the company.
trust_ca() {
  local trusted
  # awk starts one openssl for each certificate in the file.
  trusted=$(awk -v mark='openssl x509 -addtrust serverAuth' '{ print | mark } /^-----END/ { close(mark) }' "$PKI/ca.crt")
  contains "$TRUSTED_CA" "$trusted" || need_reload haproxy
  write_if_changed "$TRUSTED_CA" 0644 "$trusted"
}

# answers: succeeds if the service passes keepalived's check, and listens on its port.
answers() {
  "$CHECK" && tcp_open 127.0.0.1 "$PORT"
}

# stop_other_kind: stops HAProxy if nginx replaces it, and the other way round, because only one can have the port. The service is ended at
# once, because a graceful stop of nginx closes the port and waits for its connections.
stop_other_kind() {
  local kind
  for kind in "${!CONFIGS[@]}"; do
    if [[ $kind == "$KIND" ]] || ! is_ours "${CONFIGS[$kind]}"; then continue; fi
    if systemctl is-active -q "$kind"; then note "$KIND replaces $kind"; fi
    run_logged systemctl disable "$kind"
    systemctl kill --kill-who=main --signal=TERM "$kind" >>"$LOG" 2>&1 || true
    run_logged systemctl stop "$kind"
  done
}

# write_drop_in SERVICE [LINE...]: writes a systemd drop-in that restarts the service without a limit, and appends the LINEs. The drop-in
# also gives the service five times the usual share of an overloaded CPU, because a late answer would move the virtual IP.
write_drop_in() {
  local lines=("[Unit]" "StartLimitIntervalSec=0" "[Service]" "Restart=always" "RestartSec=100ms" "CPUWeight=500" "${@:2}")
  write_unit "/etc/systemd/system/$1.service.d/kubeadm-ha.conf" < <(printf '%s\n' "${lines[@]}")
}

# load SERVICE: starts the service if it is stopped. A running service is only reloaded if need_reload has left its reminder file.
load() {
  if systemctl is-active -q "$1"; then
    reload_if_needed "$1" systemctl reload "$1"
  else
    run_logged systemctl restart "$1"
    rm -f "$RELOAD_NEEDED-$1"
  fi
}

# activate FILE: replaces the file with FILE.new, if they differ. A file that kubeadm-ha has not written is saved for the teardown first.
activate() {
  add_to_baseline file "$1"
  if cmp -s "$1.new" "$1"; then
    set_access 0644 "$1"
    rm -f "$1.new"
    return
  fi
  keep_original "$1"
  mv -f "$1.new" "$1"
}

# enable SERVICE: lets the service start at each boot. `systemctl enable` takes a second, so it only runs where needed.
enable() {
  unmask "$1.service"
  systemctl is-enabled -q "$1" || run_logged systemctl enable "$1"
  add_service_to_baseline "$1"
}

# refuse_taken_address INTERFACE: ends the step unless a new virtual IP is free, or is held by another load balancer of this cluster.
refuse_taken_address() {
  local holder peer
  holder=$(mac_address_of "$VIRTUAL_IP" "$1") ||
    cannot_check "whether loadBalancer.virtualIp $VIRTUAL_IP is free" "make \`ip neighbour\` work on this host"
  [[ -n $holder ]] || return 0
  while read -r peer; do
    if [[ $(mac_address_of "$peer" "$1") == "$holder" ]]; then return 0; fi
  done < <(vrrp_peers)
  die "loadBalancer.virtualIp $VIRTUAL_IP is in use: a machine with the MAC address $holder answers" \
    "choose a free address; or, if that is a load balancer that this run removes, put its entry back, and remove it in a later run"
}

# refuse_running_predecessors HOSTS PORT: ends the step if a peer has another address in the lines `NAME ADDRESS`, while its previous
# machine still serves this cluster. No run stops that machine, and without advertisements it would take the virtual IP too.
refuse_running_predecessors() {
  local name address
  while read -r name address; do
    if grep -q "^$name " <<<"$1" && ! grep -qwF "$address" <<<"$1" && ready "$address" "$2" 2>>"$LOG"; then
      die "the previous machine of $name still runs at $address, and would hold the virtual IP beside the other load balancers" \
        "switch it off, then $RUN_AGAIN; this host's load balancer was not changed"
    fi
  done < <(configured_peers)
}

# configured_peers: prints `NAME ADDRESS` for each peer in keepalived's present configuration, where a comment with the name comes first.
configured_peers() {
  is_ours "$KEEPALIVED" || return 0
  awk '/unicast_peer/, /}/ { if ($1 == "#") name = $2; else if ($1 ~ /^[0-9]/) print name, $1 }' "$KEEPALIVED"
}

# configure_virtual_ip INTERFACE ENDPOINT-CHANGES: tests and installs keepalived's configuration, and waits until the virtual IP answers.
configure_virtual_ip() {
  local config=${KEEPALIVED_CONFIG//@INTERFACE@/$1} endpoint_changes=$2
  restrict_vrrp
  write_if_changed "$KEEPALIVED.new" 0644 "$config"
  check_keepalived "$KEEPALIVED.new"
  contains "$KEEPALIVED" "$config" || need_reload keepalived
  activate "$KEEPALIVED"
  # The `until` loop waits for the host's address, which may appear after network-online.target. Before 2.3.3, a keepalived that
  # starts without that address (its unicast_src_ip) stays in the state FAULT.
  write_drop_in keepalived "ExecStartPre=/usr/sbin/nft -f $VRRP_RULES" "ExecStartPre=/usr/bin/install -d -o nobody $LINK_DIRECTORY" \
    "ExecStartPre=/bin/sh -c 'until ip -4 -oneline address show up to $ADDRESS | grep -q .; do sleep 0.5; done'" \
    "ExecStopPost=-/usr/sbin/nft delete table ip kubeadm-ha-vrrp" "ExecStopPost=/bin/rm -rf $LINK_DIRECTORY"
  enable keepalived
  if systemctl is-active -q keepalived; then
    # The keepalived of an older release has started without the directory.
    run_logged install -d -o nobody "$LINK_DIRECTORY"
    load keepalived
  else
    rm -f "$RELOAD_NEEDED-keepalived"
    # start_keepalived stops keepalived again, and fails, if this host takes the virtual IP from its holder. That happens while the holder
    # does not have this host as a peer. The step verify-load-balancer starts keepalived later, when all hosts are configured.
    start_keepalived || note "the one with the virtual IP does not know this load balancer yet"
  fi
  # A changed endpoint may not answer yet (see main). The later steps test the virtual IP in any case.
  [[ $endpoint_changes == no ]] || return 0
  wait_until 20 "the virtual IP" tcp_open "$VIRTUAL_IP" "$PORT" ||
    die "nobody answers at the virtual IP $VIRTUAL_IP, port $PORT" \
      "journalctl -u keepalived on the load balancers; check that they reach one another by IP protocol 112 (VRRP)"
}

# restrict_vrrp: makes nftables drop VRRP packets that are not from a peer. keepalived ignores them, but a flood of them keeps it from
# advertising. The rules have a separate table, which leaves the host's firewall alone. VRRP is IP protocol 112, and a packet with a TTL
# below 255 has come through a router. The table is declared before it is deleted, because deleting a missing table fails.
# The offers of check-link.sh can move the address too, so they get the same filter. Bash cannot set their TTL itself.
restrict_vrrp() {
  local others
  others=$(vrrp_peers | paste -sd,)
  write_if_changed "$VRRP_RULES" 0644 "table ip kubeadm-ha-vrrp
delete table ip kubeadm-ha-vrrp
table ip kubeadm-ha-vrrp {
  chain input {
    type filter hook input priority filter; policy accept;
    ip protocol 112 ip saddr != { ${others:-127.0.0.1} } drop
    ip protocol 112 ip ttl < 255 drop
    udp dport $OFFER_UDP_PORT ip saddr != { ${others:-127.0.0.1} } drop
    udp dport $OFFER_UDP_PORT ip ttl < 255 drop
  }
  chain output {
    type filter hook output priority filter; policy accept;
    udp dport $OFFER_UDP_PORT meta skuid nobody ip ttl set 255
  }
}"
  run_logged nft -f "$VRRP_RULES"
  add_to_baseline nftables "ip kubeadm-ha-vrrp"
}

# check_keepalived FILE: ends the step if keepalived rejects the file. Only the output counts, because Debian's keepalived ends with a
# signal even when a file is correct.
check_keepalived() {
  local said
  said=$(keepalived --config-test --use-file "$1" 2>&1) || true
  [[ -z $said ]] || die "keepalived rejects its configuration:
    ${said//$'\n'/$'\n'    }"
}

# remove_virtual_ip: stops keepalived when the stack file no longer has a virtual IP.
remove_virtual_ip() {
  is_ours "$KEEPALIVED" || return 0
  run_logged systemctl disable --now keepalived
  rm -f "$VRRP_RULES" /etc/systemd/system/keepalived.service.d/kubeadm-ha.conf
  run_logged systemctl daemon-reload
  return_original "$KEEPALIVED"
}
