# shellcheck disable=SC2034 # shared scripts use what seems unused here
# Reports as JSON what `kubeadm-ha maintenance` has to do on this host, and what an interrupted call has left here.
# - REBOOT is `needed`, `always`, or `ask`. With `ask`, the host remembers that `--reboot always` has to reboot it.
# - PACKAGES=yes counts all updates of the operating system, and the packages whose installation was interrupted. PACKAGES=held only counts
#   the updates that automatic updates hold back.
# - ROUND is a digest of the names of all hosts in this call. A reboot that a call for other hosts has asked for does not count as asked.
# In the output, `begun` says that this host's maintenance was interrupted, and `asked` that a `--reboot always` has not finished with it.
# `reboot`, `updates` and `restarts` are the work to do. The files IN_MAINTENANCE and REBOOT_ASKED are described in host/maintenance.sh.
# Uses host/maintenance.sh (json_list), host/service-updates.sh (find_held_updates, find_outdated_services).
# Uses os/debian-updates.sh (pending_updates, reboot_needed, refresh_package_lists, unfinished_updates).
: "${HOST_NAME:?}" "${PACKAGES:?}" "${REBOOT:?}" "${ROUND:=}"

RUN_AGAIN=$RUN_MAINTENANCE_AGAIN

# This step has a lock of its own, because another step may still hold the host's.
export LOCK=/run/kubeadm-ha/plan-lock

main() {
  local begun=false asked=false reboot=false updates=0
  [[ $REBOOT != ask ]] || printf %s "$ROUND" >"$REBOOT_ASKED"
  if [[ $PACKAGES == yes ]]; then
    refresh_package_lists
    updates=$(pending_updates | wc -l)
  elif [[ $PACKAGES == held ]]; then
    updates=$(unfinished_updates | wc -l)
    # apt may refuse to answer until an interrupted installation is finished.
    if ((updates == 0)); then
      find_current_held_updates
      updates=$(wc -w <<<"$HELD_UPDATES")
    fi
  fi
  find_outdated_services
  [[ ! -e $IN_MAINTENANCE ]] || begun=true
  if is_reboot_asked; then asked=true; fi
  if reboot_needed || [[ $REBOOT != needed && -e $REBOOT_ASKED ]]; then reboot=true; fi
  printf '{"begun":%s,"asked":%s,"reboot":%s,"updates":%d,"restarts":%s}\n' \
    "$begun" "$asked" "$reboot" "$updates" "$(json_list "$OUTDATED_SERVICES")"
}

# is_reboot_asked: succeeds if a `--reboot always` for the same hosts has not finished with this host.
is_reboot_asked() {
  if [[ -n $ROUND && -s $REBOOT_ASKED && $(<"$REBOOT_ASKED") != "$ROUND" ]]; then return 1; fi
  # A request that is older than a week is not continued: the next call is for other updates.
  [[ -n $(find "$REBOOT_ASKED" -mtime -7 2>/dev/null || true) ]] || grep -qsx reboot=yes "$IN_MAINTENANCE"
}

# find_current_held_updates: sets HELD_UPDATES from fresh package lists, because the servers may no longer have the packages of older lists.
# A host without such updates contacts no server.
find_current_held_updates() {
  find_held_updates
  [[ -n $HELD_UPDATES ]] || return 0
  refresh_package_lists
  find_held_updates
}
