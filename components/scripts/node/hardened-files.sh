# Gives a node's files the strict modes and owners of `profile: hardened`, and undoes that when the profile is gone. The files are the
# kubelet's systemd units, the pod network's settings in /etc/cni/net.d, and the data directory of a stacked etcd (ETCD_DATA).
# Uses etcd/etcd-user.sh (create_etcd_user, remove_etcd_user), lib/baseline.sh (add_service_to_baseline, add_to_baseline).
# Uses lib/commands.sh (attempt, run_logged), lib/files.sh (write_file), lib/lib.sh (MARKER, STATE, is_worker).
# Uses lib/paths.sh (ETCD_DATA, USERS_ETCD), lib/schedule.sh (UNITS).
# Uses os/debian.sh (forget_mode, has_overridden_mode, override_mode, unit_files_of).
# Reads the parameters PROFILE.

# This is the name of the two systemd units that watch_cni_files installs.
CNI_MODES=kubeadm-ha-cni-modes
# This file lists the packages' files whose mode we have overridden. It exists while the node has the profile.
HARDENED_FILES=$STATE/hardened-files

# apply_or_undo_hardening: hardens the node's files, or undoes the hardening, as PROFILE says.
apply_or_undo_hardening() {
  if [[ $PROFILE == hardened ]]; then harden_files; else unharden_files; fi
}

harden_files() {
  local file
  run_logged touch "$HARDENED_FILES"
  for file in $(unit_files_of kubeadm kubelet); do
    if ! grep -qxF "$file" "$HARDENED_FILES"; then
      # The file is not in our list, so an existing override is the administrator's, and stays.
      if has_overridden_mode "$file"; then continue; fi
      echo "$file" >>"$HARDENED_FILES"
    fi
    override_mode 0600 "$file"
  done
  watch_cni_files
  # The directory goes to the user etcd. A stacked etcd runs as root, so it can still use the directory. Joins and restores only replace the
  # directory's contents, so the owner stays.
  if [[ ${ETCD_TOPOLOGY:-} == stacked ]]; then
    create_etcd_user
    run_logged install -d -m 0700 -o etcd -g etcd "$ETCD_DATA"
  fi
}

# watch_cni_files: installs a path unit that corrects the modes in /etc/cni/net.d, where the pod network writes whenever its pod starts.
# Files that are older than the host's marker are not ours, and are left alone. A chmod would make such a file look newer than the marker,
# and the teardown would then take it for ours.
watch_cni_files() {
  write_file "$UNITS/$CNI_MODES.service" 0644 <<UNIT || true
# Written by kubeadm-ha.
[Unit]
Description=kubeadm-ha: let only root read the pod network's settings
StartLimitIntervalSec=0

[Service]
Type=oneshot
ExecStart=-/usr/bin/find /etc/cni/net.d -type f -cnewer $MARKER -perm /177 -exec chmod 0600 {} +
UNIT
  write_file "$UNITS/$CNI_MODES.path" 0644 <<UNIT || true
# Written by kubeadm-ha.
[Unit]
Description=kubeadm-ha: watch the pod network's settings

[Path]
PathChanged=/etc/cni/net.d
MakeDirectory=yes

[Install]
WantedBy=paths.target
UNIT
  # No `daemon-reload` is needed, because `systemctl enable` does one itself.
  run_logged systemctl enable --now "$CNI_MODES.path"
  run_logged systemctl start "$CNI_MODES.service"
}

# unharden_files: undoes harden_files. The pod network's files keep their strict mode, which does no harm.
unharden_files() {
  local file
  [[ -f $HARDENED_FILES ]] || return 0
  attempt systemctl disable --now "$CNI_MODES.path"
  rm -f "$UNITS/$CNI_MODES".{path,service}
  attempt systemctl daemon-reload
  for file in $(<"$HARDENED_FILES"); do forget_mode 0644 "$file"; done
  # The file USERS_ETCD exists if the cluster's etcd is managed by the user. etcd's directory and account are then not ours to change.
  if ! is_worker && [[ ! -f $USERS_ETCD ]]; then
    [[ ! -d $ETCD_DATA ]] || attempt chown 0:0 "$ETCD_DATA"
    remove_etcd_user
  fi
  rm -f "$HARDENED_FILES"
}

# add_hardened_files_to_baseline: records the modes and units in the baseline.
add_hardened_files_to_baseline() {
  local file
  [[ -f $HARDENED_FILES ]] || return 0
  for file in $(<"$HARDENED_FILES"); do add_to_baseline mode "$file" "600 root:root"; done
  for file in "$UNITS/$CNI_MODES".{path,service}; do add_to_baseline file "$file"; done
  add_service_to_baseline "$CNI_MODES.path"
  [[ ${ROLE:-} == worker || ${ETCD_TOPOLOGY:-} != stacked ]] || add_to_baseline mode "$ETCD_DATA" "700 etcd:etcd"
}
