# containerd's configuration on a node, and its restart.

CONTAINERD_UNIT=/etc/systemd/system/containerd.service.d
FORMER_CONFIG=$STATE/containerd-former.toml
# A member's new configuration waits here until it is this node's turn to be updated (update-node.sh).
WANTED_CONTAINERD_TOML=$STATE/containerd-wanted.toml
# This file lists the settings that we have written. Only these may be dropped when the stack file no longer has them.
OUR_KEYS=$STATE/containerd-keys

write_registry_mirror() {
  local file=$CERTS_D/_default/hosts.toml
  if [[ -n $REGISTRY_MIRROR ]]; then
    write_if_changed "$file" 0644 "$REGISTRY_MIRROR"
  elif is_ours "$file" && ! is_of_registries "$file"; then
    rm -f "$file"
  fi
}

configure_containerd() {
  local config=$CONTAINERD_TOML restart=$STATE/containerd-restart sandbox text said changed=no
  sandbox=$(kubeadm_images | sed -n '\|/pause:|p')
  # If the host's configuration sets `root`, that is kept, because its images and containers are there.
  text=$(sed -nE '/^\s*\[/q; s/^\s*(root\s*=)/\1/p' "$config" 2>>"$LOG" || true && echo "${CONTAINERD_CONFIG//@SANDBOX_IMAGE@/$sandbox}")
  said=$(check_drop_ins "$text") || die "$said" "correct or remove that file, then $RUN_AGAIN; containerd was not changed"
  keep_original "$config"
  # The baseline has the wanted text, even if the file only gets it with this node's update.
  text_to_baseline "$config" <<<"$text"
  to_baseline containerd_keys "$config"
  rm -f "$WANTED_CONTAINERD_TOML"
  if joined_before && ! has_settings "$text" && [[ -f $config ]] && has_cri; then
    write_if_changed "$WANTED_CONTAINERD_TOML" 0600 "$text"
    text=$(<"$config")
  fi
  # An interrupted run may have changed the configuration without restarting containerd.
  if [[ -f $restart ]]; then changed=yes; fi
  run_logged touch "$restart"
  has_settings "$text" || changed=yes
  if [[ $changed == yes ]]; then toml_keys <<<"$text" >>"$OUR_KEYS"; fi
  write_file "$config" 0644 keep_former_config "$config" <<<"$text" || true
  guard_containerd
  # All hosts are prepared at once. One that is being taken over restarts containerd in its turn, with the new configuration.
  if configure_containerd_service && [[ -z ${ADOPT:-} || ! -f $WANTED_CONTAINERD_TOML ]]; then changed=yes; fi
  unmask containerd.service
  run_logged systemctl enable containerd
  service_to_baseline containerd
  if [[ $changed == yes ]] || ! systemctl is-active -q containerd; then restart_containerd; fi
  if wait_until 30 containerd ctr --connect-timeout 2s version && has_cri; then
    write_if_changed "$OUR_KEYS" 0600 "$(toml_keys <<<"$text" && { [[ ! -f $WANTED_CONTAINERD_TOML ]] || toml_keys <"$WANTED_CONTAINERD_TOML"; })"
    rm -f "$FORMER_CONFIG" "$restart"
    return
  fi
  said=$(containerd_error)
  [[ -f $FORMER_CONFIG ]] || die "containerd does not serve the kubelet: $said" "journalctl -u containerd"
  mv -f "$FORMER_CONFIG" "$config"
  restart_containerd
  rm -f "$restart"
  die "containerd rejects its new configuration: $said" \
    "correct containerd.settings in the stack file, then $RUN_AGAIN; this host has its former configuration back"
}

# has_settings TEXT: succeeds if containerd needs no restart for this configuration. `root` and `imports` are not compared: the first
# never changes, and whoever adds a drop-in restarts containerd.
has_settings() {
  cmp -s <(grep -svE '^(imports|root) *=|^$' "$CONTAINERD_TOML") <(grep -vE '^(imports|root) *=|^$' <<<"$1")
}

# refuse_lost_settings: ends the step if somebody has added settings to our file. The preflight warns of a new host's own file.
refuse_lost_settings() {
  local lost
  [[ -f $CONTAINERD_TOML ]] && { is_ours "$CONTAINERD_TOML" || joined_before; } || return 0
  lost=$(lost_settings)
  [[ -n $lost ]] || return 0
  die "$CONTAINERD_TOML has settings that are not in the stack file and would be lost: ${lost//$'\n'/, }" \
    "add them to containerd.settings, or move them to a file in $DROP_INS (kubeadm-ha/docs/operations.md), or delete them, then $RUN_AGAIN"
}

# lost_settings: prints the keys in containerd's configuration that are not ours.
lost_settings() {
  toml_keys <"$CONTAINERD_TOML" | grep -vxFf <(toml_keys <<<"$CONTAINERD_CONFIG" && echo root && cat "$OUR_KEYS" 2>>"$LOG") || true
}

# guard_containerd: a drop-in may be added between two runs, so each start checks them. This needs no restart.
guard_containerd() {
  mkdir -p "$DROP_INS"
  if write_file "$CONTAINERD_UNIT/kubeadm-ha-guard.conf" 0644; then run_logged systemctl daemon-reload; fi <<<"[Unit]
RequiresMountsFor=$(toml_lines <"$CONTAINERD_TOML" | sed -nE 's/^root=.([^"'\'']+).*/\1/p' | grep . || echo /var/lib/containerd)
[Service]
ExecStartPre=/bin/bash -c '! source $SCRIPTS/shared/containerd-drop-ins.sh || check_drop_ins'"
}

# keep_former_config FILE: keeps the last configuration that worked. After an interrupted run the copy exists, and is not replaced.
keep_former_config() {
  if [[ ! -f $FORMER_CONFIG ]]; then cat "$1" >"$FORMER_CONFIG" 2>/dev/null || true; fi
}

# restart_containerd: never fails. The caller checks whether containerd runs.
restart_containerd() {
  systemctl restart containerd >>"$LOG" 2>&1 || true
}

# has_cri: succeeds if containerd has loaded the plugin that the kubelet uses. With a mistake in its settings containerd runs without it.
has_cri() {
  ctr --connect-timeout 2s plugins ls 2>>"$LOG" |
    awk '$1 == "io.containerd.grpc.v1" && $2 == "cri" && $NF == "ok" { ok = 1 } END { exit !ok }'
}

# configure_containerd_service: passes the HTTP proxy on, because a service does not read /etc/environment, and succeeds if something
# changed. The variables are in a file that only root can read: a proxy's address may contain a password, and systemd shows a unit's
# own variables to everybody.
configure_containerd_service() {
  local settings changed=no
  # Where /etc/fstab has `nofail`, a boot would not wait for the disk.
  settings="[Unit]
RequiresMountsFor=/var/lib/containerd"
  if [[ -n ${http_proxy:-}${https_proxy:-} ]]; then
    if write_file "$STATE/proxy.env" 0600 < <(env | grep -E '^(https?|no)_proxy=' | sort); then changed=yes; fi
    settings+=$'\n[Service]\n'"EnvironmentFile=$STATE/proxy.env"
  fi
  if write_file "$CONTAINERD_UNIT/kubeadm-ha.conf" 0644 <<<"$settings"; then changed=yes; fi
  [[ $changed == yes ]] && run_logged systemctl daemon-reload
}
