# Lets the kubelet delay a shutdown for as long as it needs to end the pods. systemd-logind limits such a delay with InhibitDelayMaxSec.
# The kubelet raises that limit in 99-kubelet.conf, but the file whose name sorts last wins, and the file of unattended-upgrades sets only
# 30 seconds. So we write a file that sorts after both.
# Uses lib/commands.sh (RUN_AGAIN, attempt), lib/files.sh (write_file), lib/lib.sh (LOG, die).

SHUTDOWN_DELAY=/etc/systemd/logind.conf.d/zz-kubeadm-ha.conf
KUBELET_SHUTDOWN_DELAY=/etc/systemd/logind.conf.d/99-kubelet.conf

# allow_shutdown_delay SECONDS: writes our file, or removes it if SECONDS is empty. If the host already has a higher limit, our file repeats
# that limit, because other programs may need it.
allow_shutdown_delay() {
  local file own delay=$1
  if [[ -z $delay ]]; then
    remove_shutdown_delay
    return
  fi
  # `own` is the limit that the host has without our file and the kubelet's, and `file` is the file that sets it.
  read -r file own <<<"$(host_shutdown_delay)"
  if lasts_at_least "$own" "$delay"; then
    delay=$own
  elif [[ $file == *.d/* && ${file##*/} > ${SHUTDOWN_DELAY##*/} ]]; then
    # The host's limit is too low, and it is in a drop-in that sorts after ours, so our file would have no effect.
    die "$file limits the delay of a shutdown to $own, and the kubelet's grace period needs $delay seconds" \
      "raise or remove InhibitDelayMaxSec in that file, or shorten the grace period in the stack file, then $RUN_AGAIN"
  fi
  write_file "$SHUTDOWN_DELAY" 0644 <<<"# Written by kubeadm-ha.
[Login]
InhibitDelayMaxSec=$delay" || true
  # logind is reloaded even if the file is unchanged, because an earlier run may have been interrupted between the write and the reload.
  reload_logind
}

# host_shutdown_delay: prints `FILE LIMIT` for the host's own InhibitDelayMaxSec, ignoring our file and the kubelet's; or prints nothing.
host_shutdown_delay() {
  # cat-config prints the files in the order in which logind reads them, each after a line `# PATH`. awk remembers the current file, and
  # prints the last setting, which is the one that wins.
  systemd-analyze cat-config systemd/logind.conf 2>>"$LOG" | awk -v ours="$SHUTDOWN_DELAY" -v kubelets="$KUBELET_SHUTDOWN_DELAY" '
    /^# \/[^ ]*\.conf$/ { file = $2 }
    file != ours && file != kubelets && sub(/^[ \t]*InhibitDelayMaxSec[ \t]*=/, "") { last = file " " $0 }
    END { print last }' || true
}

# lasts_at_least TIMESPAN SECONDS: succeeds if the time span, in systemd's notation such as `2min`, is at least that many seconds.
lasts_at_least() {
  # The second line of the output has the time span in microseconds. An empty or invalid span gives no output, and counts as too short.
  systemd-analyze timespan -- "$1" 2>/dev/null | awk -v seconds="$2" 'NR == 2 { lasts = $2 >= seconds * 1e6 } END { exit !lasts }'
}

remove_shutdown_delay() {
  [[ -f $SHUTDOWN_DELAY ]] || return 0
  rm -f "$SHUTDOWN_DELAY"
  rmdir "${SHUTDOWN_DELAY%/*}" 2>/dev/null || true
  reload_logind
}

# reload_logind: reloads logind if it runs. It sends SIGHUP, as the kubelet does, because older systemd has no `reload` for this service.
reload_logind() {
  ! systemctl is-active -q systemd-logind || attempt systemctl kill --signal=HUP systemd-logind
}
