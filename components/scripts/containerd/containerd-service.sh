# Writes our drop-ins for containerd's systemd unit when a node is prepared or updated. Reloading systemd is slow, so the caller does that
# once for all drop-ins.
# Uses containerd/containerd-version.sh (CONTAINERD_TOML, DROP_INS, toml_lines), lib/files.sh (write_file, write_if_changed).
# Uses lib/lib.sh (SCRIPTS, STATE, as_number).
# Reads the parameters OPEN_FILES.

CONTAINERD_UNIT=/etc/systemd/system/containerd.service.d
# The limit of open files has its own drop-in, because a node that has joined only gets a new limit in its update (update-node.sh).
CONTAINERD_LIMITS=$CONTAINERD_UNIT/kubeadm-ha-limits.conf

# configure_containerd_start: writes a drop-in that takes effect at containerd's next start, and needs no restart now. It makes containerd
# wait for its disk, and first runs follow_containerd_version. That converts config.toml if a system update has installed a containerd that
# needs another format. The hyphen in `ExecStartPre=-` lets containerd start even if that command fails.
configure_containerd_start() {
  mkdir -p "$DROP_INS"
  # Earlier releases wrote this drop-in, which could keep containerd from starting.
  rm -f "$CONTAINERD_UNIT/kubeadm-ha-guard.conf"
  write_if_changed "$CONTAINERD_UNIT/kubeadm-ha-start.conf" 0644 "# Written by kubeadm-ha.
[Unit]
RequiresMountsFor=$(containerd_root)
[Service]
ExecStartPre=-/bin/bash -c 'source $SCRIPTS/shared/containerd-version.sh && follow_containerd_version'"
}

# containerd_root: prints the directory with containerd's images and metadata: the setting `root` of config.toml, or else the default.
containerd_root() {
  # The dot in the pattern skips the opening quote.
  toml_lines <"$CONTAINERD_TOML" | sed -nE 's/^root=.([^"'\'']+).*/\1/p' | grep . || echo /var/lib/containerd
}

# limit_open_files: sets containerd's limit of open files, and succeeds if that is a change. Pods inherit the limit. Since containerd 2.0
# the packaged unit sets none, so pods would get 1,024.
limit_open_files() {
  write_file "$CONTAINERD_LIMITS" 0644 <<<"# Written by kubeadm-ha.
[Service]
LimitNOFILE=$OPEN_FILES"
}

# allows_open_files: succeeds if containerd's unit allows at least OPEN_FILES open files. containerd 1.x's packaged unit does by itself.
# In a step without that parameter, such as a repair, any limit will do.
allows_open_files() {
  local limit
  limit=$(systemctl show --property=LimitNOFILESoft --value containerd)
  [[ $limit == infinity ]] || (($(as_number "${limit:-0}") >= ${OPEN_FILES:-0}))
}

# configure_containerd_service: gives containerd the host's HTTP proxy, and makes it wait for /var/lib/containerd. It succeeds if a file has
# changed, as write_file does. A service does not read /etc/environment, so the proxy's variables go into a file that only root can read.
# They are not in the unit, because a proxy's address may contain a password, and systemd shows a unit's variables to everybody.
configure_containerd_service() {
  local settings changed=no
  # If the disk has `nofail` in /etc/fstab, containerd could otherwise start before the disk is mounted.
  settings="[Unit]
RequiresMountsFor=/var/lib/containerd"
  if [[ -n ${http_proxy:-}${https_proxy:-} ]]; then
    if write_file "$STATE/proxy.env" 0600 < <(env | grep -E '^(https?|no)_proxy=' | sort); then changed=yes; fi
    settings+=$'\n[Service]\n'"EnvironmentFile=$STATE/proxy.env"
  fi
  if write_file "$CONTAINERD_UNIT/kubeadm-ha.conf" 0644 <<<"$settings"; then changed=yes; fi
  [[ $changed == yes ]]
}
