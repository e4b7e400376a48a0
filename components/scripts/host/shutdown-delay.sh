# Lets systemd-logind delay a shutdown for as long as the kubelet needs to end the pods. The kubelet writes that time into 99-kubelet.conf,
# but logind takes the file whose name sorts last, and that of unattended-upgrades allows only 30 seconds.
# Uses lib/commands.sh (attempt), lib/files.sh (write_file), lib/lib.sh (die).

SHUTDOWN_DELAY=/etc/systemd/logind.conf.d/zz-kubeadm-ha.conf
KUBELET_SHUTDOWN_DELAY=/etc/systemd/logind.conf.d/99-kubelet.conf

# allow_shutdown_delay SECONDS: writes our file, or removes it if SECONDS is empty. It never lowers the host's own limit, which other
# programs may need.
allow_shutdown_delay() {
  local file own delay=$1
  if [[ -z $delay ]]; then
    remove_shutdown_delay
    return
  fi
  read -r file own <<<"$(own_shutdown_delay)"
  if lasts_at_least "$own" "$delay"; then
    delay=$own
  elif [[ $file == *.d/* && ${file##*/} > ${SHUTDOWN_DELAY##*/} ]]; then
    # That file sorts after ours, so its lower limit would win.
    die "$file limits the delay of a shutdown to $own, and the kubelet's grace period needs $delay seconds" \
      "raise or remove InhibitDelayMaxSec in that file, or shorten the grace period in the stack file, then $RUN_AGAIN"
  fi
  write_file "$SHUTDOWN_DELAY" 0644 <<<"# Written by kubeadm-ha.
[Login]
InhibitDelayMaxSec=$delay" || true
  # logind is reloaded even if the file is unchanged, because an interrupted run may have written it.
  reload_logind
}

# own_shutdown_delay: prints `FILE LIMIT` for the host's own InhibitDelayMaxSec, ignoring our file and the kubelet's; or prints nothing.
own_shutdown_delay() {
  # cat-config prints the files in the order in which logind reads them, each after a line `# PATH`. The last setting wins.
  systemd-analyze cat-config systemd/logind.conf 2>>"$LOG" | awk -v ours="$SHUTDOWN_DELAY" -v kubelets="$KUBELET_SHUTDOWN_DELAY" '
    /^# \/[^ ]*\.conf$/ { file = $2 }
    file != ours && file != kubelets && sub(/^[ \t]*InhibitDelayMaxSec[ \t]*=/, "") { last = file " " $0 }
    END { print last }' || true
}

# lasts_at_least TIMESPAN SECONDS: succeeds if the time span, in systemd's notation such as `2min`, is at least that many seconds.
lasts_at_least() {
  # The second line of the output has the time span in microseconds.
  systemd-analyze timespan -- "$1" 2>/dev/null | awk -v seconds="$2" 'NR == 2 { lasts = $2 >= seconds * 1e6 } END { exit !lasts }'
}

remove_shutdown_delay() {
  [[ -f $SHUTDOWN_DELAY ]] || return 0
  rm -f "$SHUTDOWN_DELAY"
  rmdir "${SHUTDOWN_DELAY%/*}" 2>/dev/null || true
  reload_logind
}

# reload_logind: uses the signal, as the kubelet does, because older releases of systemd have no `reload` for this service.
reload_logind() {
  ! systemctl is-active -q systemd-logind || attempt systemctl kill --signal=HUP systemd-logind
}
