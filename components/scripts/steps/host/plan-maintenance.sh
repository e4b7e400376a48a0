# shellcheck disable=SC2034 # shared scripts use what seems unused here
# Reports as JSON what `kubeadm-ha maintenance` has to do on this host, and what an interrupted call of that command has left here.
# `maintenance --reboot always` first marks all its hosts with the file REBOOT_ASKED. The file is in memory, so a reboot removes the mark.
# The parameters:
# - REBOOT: `needed` reports a reboot only if the system needs one, and `always` also if the host has the mark. `ask` first sets the mark.
# - PACKAGES: `yes` counts all updates of the operating system, and the packages whose installation was interrupted. `held` only counts
#   the updates that automatic updates hold back, or else the interrupted ones. `no` counts nothing.
# - ROUND: a digest of the names of all hosts of this call. The mark stores it, so that only a call for the same hosts resumes the reboots.
# The output:
# - `begun`: this host's maintenance was interrupted, so the file IN_MAINTENANCE still exists.
# - `asked`: a `--reboot always` has not finished with this host.
# - `reboot`, `updates`, `restarts`: whether to reboot, the number of updates, and the services to restart.
# Uses host/maintenance.sh (IN_MAINTENANCE, REBOOT_ASKED, RUN_MAINTENANCE_AGAIN).
# Uses host/service-updates.sh (held_updates_or_die, outdated_services_or_die), lib/commands.sh (RUN_AGAIN).
# Uses lib/json.sh (json_list, json_object), lib/lock.sh (use_lock).
# Uses os/debian-updates.sh (pending_updates, reboot_needed, refresh_package_lists, unfinished_updates).
: "${HOST_NAME:?}" "${PACKAGES:?}" "${REBOOT:?}" "${ROUND:=}"

RUN_AGAIN=$RUN_MAINTENANCE_AGAIN

# This step has a lock of its own, because another step may still hold the host's.
use_lock plan

main() {
  local begun=false asked=false reboot=false updates=0 held outdated
  [[ $REBOOT != ask ]] || printf %s "$ROUND" >"$REBOOT_ASKED"
  if [[ $PACKAGES == yes ]]; then
    refresh_package_lists
    updates=$(pending_updates | wc -l)
  elif [[ $PACKAGES == held ]]; then
    updates=$(unfinished_updates | wc -l)
    # apt may refuse to answer until an interrupted installation is finished.
    if ((updates == 0)); then
      held=$(held_updates_or_die) || exit
      # The servers may no longer have the packages of the cached lists. A host without such updates contacts no server.
      if [[ -n $held ]]; then
        refresh_package_lists
        held=$(held_updates_or_die) || exit
      fi
      updates=$(wc -w <<<"$held")
    fi
  fi
  outdated=$(outdated_services_or_die) || exit
  [[ ! -e $IN_MAINTENANCE ]] || begun=true
  if is_reboot_asked; then asked=true; fi
  if reboot_needed || [[ $REBOOT != needed && -e $REBOOT_ASKED ]]; then reboot=true; fi
  json_object begun:=$begun asked:=$asked reboot:=$reboot updates:="$updates" restarts:="$(json_list "$outdated")"
}

# is_reboot_asked: succeeds if a `--reboot always` for the same hosts has not finished with this host.
is_reboot_asked() {
  if [[ -n $ROUND && -s $REBOOT_ASKED && $(<"$REBOOT_ASKED") != "$ROUND" ]]; then return 1; fi
  # A mark that is older than a week is ignored, because a new call is then meant for other updates. After a reboot the mark is gone, but
  # IN_MAINTENANCE has `reboot=yes` until the host is back in service.
  [[ -n $(find "$REBOOT_ASKED" -mtime -7 2>/dev/null || true) ]] || grep -qsx reboot=yes "$IN_MAINTENANCE"
}
