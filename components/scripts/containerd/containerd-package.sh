# Moves a node between the two packages of containerd: the distribution's `containerd` and Docker's `containerd.io`, which cannot be
# installed side by side. The preparation only downloads the wanted package. The node's update installs it, and goes back if the node fails.
# CONTAINERD_PACKAGE is the wanted package.
# Uses containerd/containerd-version.sh (CONTAINERD_TOML, containerd_version), containerd/containerd.sh (restart_containerd).
# Uses host/membership.sh (joined_before), lib/baseline.sh (add_to_baseline, drop_from_baseline, without_baseline).
# Uses lib/commands.sh (RUN_AGAIN, error_lines, run_logged, unmask), lib/fault.sh (FAULT, fault), lib/files.sh (write_if_changed).
# Uses lib/flush.sh (end_work, flush_to_disk), lib/lib.sh (LOG, STATE, die), lib/paths.sh (FORMER_NODE_FILES), lib/versions.sh (older).
# Uses os/debian.sh (download_replacement, downloaded_names, missing_packages, packages_replaced_by, purge_removed, replace_with_downloads).
# Uses os/packages.sh (OUR_PACKAGES, present_containerd).
# Reads the parameters CONTAINERD_PACKAGE, LOWEST_CONTAINERD.

# prepare-node downloads the wanted package into the subdirectory new/, and the packages that it replaces into former/, for a rollback.
# When both downloads are complete, it creates the file for-<package> here. That file exists until the change has ended.
RUNTIME_DOWNLOADS=$STATE/containerd-packages

# prepare_containerd_change PRESENT-PACKAGE: downloads the wanted package, unless it is the present one. A node that has not joined yet
# runs no pods, so the package is installed there at once.
prepare_containerd_change() {
  local present=$1
  may_roll_containerd_back "$present" || rm -rf "$RUNTIME_DOWNLOADS"
  if [[ $present == "$CONTAINERD_PACKAGE" ]]; then return 0; fi
  drop_from_baseline package "$present"
  add_to_baseline package "$CONTAINERD_PACKAGE"
  download_containerd
  if joined_before; then return; fi
  install_downloaded_containerd new || die "$FAULT"
  end_containerd_change
}

# may_roll_containerd_back PRESENT-PACKAGE: succeeds if an interrupted update has installed the wanted package, and may still need the
# downloads of the previous one. The directory FORMER_NODE_FILES exists until the node's update has succeeded.
may_roll_containerd_back() {
  [[ $1 == "$CONTAINERD_PACKAGE" && -d $FORMER_NODE_FILES && -e $RUNTIME_DOWNLOADS/for-$1 ]]
}

# download_containerd: gets everything that the change needs, so that a drained node does not depend on a package source.
download_containerd() {
  local replaced others
  download_replacement "$RUNTIME_DOWNLOADS/new" "$CONTAINERD_PACKAGE"
  replaced=$(packages_replaced_by "$CONTAINERD_PACKAGE")
  others=$(sed -E '/^(containerd|containerd\.io|runc)$/d' <<<"$replaced" | xargs)
  [[ -z $others ]] || die "installing $CONTAINERD_PACKAGE would also remove $others" \
    "remove that yourself, or revert containerd.package; then $RUN_AGAIN; containerd was not changed"
  # shellcheck disable=SC2086 # a list of names
  download_replacement "$RUNTIME_DOWNLOADS/former" $replaced
  flush_to_disk
  : >"$RUNTIME_DOWNLOADS/for-$CONTAINERD_PACKAGE"
}

# containerd_change_is_pending: succeeds if this node has yet to get the wanted package, or to pass its smoke test with that package.
containerd_change_is_pending() {
  [[ -e $RUNTIME_DOWNLOADS/for-$CONTAINERD_PACKAGE ]]
}

# pending_containerd_package: prints the wanted package while its change is pending, and else nothing.
pending_containerd_package() {
  if containerd_change_is_pending; then printf %s "$CONTAINERD_PACKAGE"; fi
}

# install_downloaded_containerd new|former: installs the downloads, or sets FAULT and fails. Containers keep running, and the caller
# restarts containerd.
install_downloaded_containerd() {
  local text
  if ! replace_with_downloads "$RUNTIME_DOWNLOADS/$1" >>"$LOG" 2>&1; then
    fault "the package cannot be installed: $(tail -n 40 "$LOG" | error_lines | tail -n 3 | cut -c 1-300 | paste -sd ' ')" || return 1
  fi
  # apt has removed the replaced package, but has not purged it. A purge disables containerd's service, and may delete its configuration. So
  # that nobody does that by accident later, the package is purged now, and then the configuration and the service are restored.
  text=$(cat "$CONTAINERD_TOML" 2>>"$LOG") || true
  purge_removed containerd containerd.io
  [[ -z $text ]] || without_baseline write_if_changed "$CONTAINERD_TOML" 0644 "$text"
  unmask containerd.service
  run_logged systemctl enable containerd
}

# undo_containerd_change WHY: installs the previous package again if a change is pending, or ends the step. WHY is the node's fault.
undo_containerd_change() {
  if containerd_change_is_pending && ! install_downloaded_containerd former; then
    die "the node does not work with the package $CONTAINERD_PACKAGE: $1
    and it cannot roll back to the previous package: $FAULT" \
      "install the packages of $RUNTIME_DOWNLOADS/former on this host, then $RUN_AGAIN; the next nodes were not changed"
  fi
}

# resume_containerd_change: finishes a change that was interrupted after the old package was removed, and before the new one was installed.
resume_containerd_change() {
  containerd_change_is_pending || return 0
  [[ -n $(missing_packages "$(present_containerd "$CONTAINERD_PACKAGE")") ]] || return 0
  install_downloaded_containerd new || die "$FAULT"
  restart_containerd
}

# end_containerd_change: deletes the downloads. In OUR_PACKAGES, the new packages take the place of the previous ones.
end_containerd_change() {
  local ours
  ours=$(grep -svxFf <(downloaded_names "$RUNTIME_DOWNLOADS/former") "$OUR_PACKAGES") || true
  write_if_changed "$OUR_PACKAGES" 0644 "${ours:+$ours$'\n'}$(downloaded_names "$RUNTIME_DOWNLOADS/new")"
  end_work "$RUNTIME_DOWNLOADS"
}

# refuse_old_containerd: ends the step if containerd is older than LOWEST_CONTAINERD, which is empty if Kubernetes sets no such limit. The
# preflight cannot always know which version a package source has. If the package is about to change, the node's update checks it.
refuse_old_containerd() {
  local version
  version=$(containerd_version)
  if [[ -z $LOWEST_CONTAINERD ]] || containerd_change_is_pending; then return 0; fi
  older "$version" "$LOWEST_CONTAINERD" || return 0
  die "Kubernetes $KUBERNETES_VERSION needs containerd $LOWEST_CONTAINERD or later, and the package $CONTAINERD_PACKAGE has $version" \
    "use a package source with a newer one, such as that of containerd.package: containerd.io, or set an older kubernetes.version"
}
