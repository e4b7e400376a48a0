# Installs kubeadm-ha's scripts on a host, at the start of its preparation.
# Uses lib/flush.sh (flush_to_disk), lib/lib.sh (LIBRARY, LOG, SCRIPTS).

# launch/install.sh has unpacked the scripts into this directory.
UNPACKED_SCRIPTS=/run/kubeadm-ha/scripts

# install_scripts: replaces the whole directory, so that an interruption leaves no mixture, and no file of an earlier release stays.
install_scripts() {
  local new=$SCRIPTS.new old=$SCRIPTS.old
  rm -rf "$new" "$old"
  mkdir -p "$LIBRARY"
  cp -r "$UNPACKED_SCRIPTS" "$new"
  chmod 0755 "$new/run"
  if diff -rq "$new" "$SCRIPTS" >>"$LOG" 2>&1; then
    rm -rf "$new"
    return
  fi
  flush_to_disk "$new"
  # The old scripts are moved away before they are deleted, because an interrupted deletion would leave some of them in use.
  [[ ! -e $SCRIPTS ]] || mv -T "$SCRIPTS" "$old"
  mv -T "$new" "$SCRIPTS"
  rm -rf "$old"
}
