# Installs and removes this host's guards, and reads their state. A guard is a small service that keeps a client's connections away from
# sick servers (guard.sh). There are three guards:
# - `etcd` watches the members of an external etcd, for the API server on this host.
# - `api` watches the API servers, for a load balancer whose own health checks are missing (nginx) or too slow (HAProxy, with stacked etcd).
# - `nodes` watches the nodes behind a load balancer's forwarded ports (node-guard.sh).
# Uses lib/baseline.sh (add_service_to_baseline), lib/commands.sh (attempt, run_logged, unmask), lib/files.sh (write_file).
# Uses lib/lib.sh (LIBRARY), lib/reload.sh (need_reload, reload_if_needed, write_unit), lib/schedule.sh (UNITS).

GUARDS=(etcd api nodes)
# Other scripts write `NAME SECONDS` into this file. The guard `etcd` then blocks the member NAME until the host's uptime reaches SECONDS.
GUARD_HOLD=/run/kubeadm-ha/held-etcd-member

# install_guard GUARD PROGRAM: installs and starts the service. PROGRAM is the text of its script. A running guard is only restarted if its
# program or its unit has changed.
install_guard() {
  local service=kubeadm-ha-guard-$1
  unmask "$service.service"
  write_file "$LIBRARY/guard-$1" 0755 need_reload "$service" <<<"${2%$'\n'}" || true
  write_unit "$UNITS/$service.service" "$service" < <(guard_unit "$1")
  systemctl is-enabled -q "$service" || run_logged systemctl enable "$service"
  systemctl is-active -q "$service" || need_reload "$service"
  reload_if_needed "$service" systemctl restart "$service"
  add_service_to_baseline "$service"
}

# guard_unit GUARD: prints the unit. A guard's nftables rule resets the connections to a sick server, but must let the guard's own health
# checks pass. So the guard runs as a user of its own (DynamicUser). ExecStopPost first creates the table, so that deleting it cannot fail.
guard_unit() {
  cat <<UNIT
# Written by kubeadm-ha.
[Unit]
Description=kubeadm-ha: keeps connections away from sick servers ($1)
StartLimitIntervalSec=0

[Service]
Type=exec
ExecStart=$LIBRARY/guard-$1
ExecStopPost=-/usr/sbin/nft "table ip kubeadm-ha-guard-$1; delete table ip kubeadm-ha-guard-$1"
Restart=always
RestartSec=1
DynamicUser=yes
AmbientCapabilities=CAP_NET_ADMIN CAP_DAC_READ_SEARCH
CapabilityBoundingSet=CAP_NET_ADMIN CAP_DAC_READ_SEARCH

[Install]
WantedBy=multi-user.target
UNIT
}

# remove_guard GUARD: stops and deletes the service, if it exists.
remove_guard() {
  local service=kubeadm-ha-guard-$1
  [[ -e $UNITS/$service.service || -e $LIBRARY/guard-$1 ]] || return 0
  attempt systemctl disable --now "$service"
  rm -f "$UNITS/$service.service" "$LIBRARY/guard-$1"
  attempt systemctl daemon-reload
}

# taken_out: prints `GUARD SERVER REASON` for each server that a guard blocks now. It reads the guard's nftables set `out`, which cannot be
# out of date. Each element of the set has the comment `SERVER REASON`.
taken_out() {
  local guard
  for guard in "${GUARDS[@]}"; do
    [[ -e $LIBRARY/guard-$guard ]] || continue
    nft list set ip "kubeadm-ha-guard-$guard" out 2>/dev/null | grep -oE 'comment "[a-z0-9.-]+ [a-z-]+"' |
      sed -E "s/^comment \"(.*)\"/$guard \1/" || true
  done
}

# stopped_guards: prints the name of each guard that is installed, and does not run.
stopped_guards() {
  local guard
  for guard in "${GUARDS[@]}"; do
    [[ ! -e $LIBRARY/guard-$guard ]] || systemctl is-active -q "kubeadm-ha-guard-$guard" || echo "$guard"
  done
}
