# Installs and removes this host's guards, and reads their state. A guard is a small service that keeps a client's connections away from
# sick servers (guard.sh). The guard `etcd` runs beside an API server that has an external etcd. The guard `api` runs beside nginx and some
# HAProxy, and the guard `nodes` (node-guard.sh) on a load balancer that forwards ports.
# Uses lib/baseline.sh (service_to_baseline), lib/commands.sh (attempt, run_logged, unmask), lib/files.sh (write_file).
# Uses lib/reload.sh (need_reload, reload_if_needed, write_unit).

GUARDS=(etcd api nodes)
# While this file has the line `NAME SECONDS`, and the host's uptime is below those seconds, the guard `etcd` keeps that member out.
GUARD_HOLD=/run/kubeadm-ha/held-etcd-member

# install_guard GUARD PROGRAM: installs and starts the service. A running guard is only restarted if its program or its unit has changed.
install_guard() {
  local service=kubeadm-ha-guard-$1
  unmask "$service.service"
  write_file "$LIBRARY/guard-$1" 0755 need_reload "$service" <<<"${2%$'\n'}" || true
  write_unit "$UNITS/$service.service" "$service" < <(guard_unit "$1")
  systemctl is-enabled -q "$service" || run_logged systemctl enable "$service"
  systemctl is-active -q "$service" || need_reload "$service"
  reload_if_needed "$service" systemctl restart "$service"
  service_to_baseline "$service"
}

# guard_unit GUARD: prints the unit. The guard has its own user, so that its health checks pass the rule that resets the client's
# connections.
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

# taken_out: prints `GUARD SERVER REASON` for each server that a guard blocks now. It reads the kernel's rules, which cannot be out of date.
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
