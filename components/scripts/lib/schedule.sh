# Installs and removes the systemd timers that run steps without Pulumi, such as the backups and the renewal of certificates.
# STATE is the directory of kubeadm-ha's data on this host, and SCRIPTS that of the installed scripts. `$SCRIPTS/run STEP` runs a step.
# Uses lib/baseline.sh (add_service_to_baseline), lib/commands.sh (run_logged), lib/files.sh (write_file, write_if_changed).
# Uses lib/lib.sh (LOG, SCRIPTS, STATE, as_number, note), lib/wait.sh (wait_until).

UNITS=/etc/systemd/system
# This directory has the parameters of each scheduled step, as shell assignments.
SCHEDULED=$STATE/scheduled

# schedule STEP CALENDAR PARAMETERS [TYPE [TIMER-SETTING]]: installs a timer for the step. If the host is off when the timer is due, the
# step runs at the next boot.
# - CALENDAR is the value for systemd's OnCalendar. PARAMETERS are the shell assignments that the step gets on its standard input.
# - TYPE is the service's type. A long step needs `exec`, because a boot is not complete until each `oneshot` has ended.
# - TIMER-SETTING is a further line for the section [Timer].
schedule() {
  local name=kubeadm-ha-$1
  write_if_changed "$SCHEDULED/$1" 0600 "$3"
  # write_file fails if the text is unchanged, which is no error.
  write_file "$UNITS/$name.service" 0644 <<EOF || true
# Written by kubeadm-ha.
[Unit]
Description=kubeadm-ha: $1

[Service]
Type=${4:-oneshot}
ExecStart=$SCRIPTS/run $1
StandardInput=file:$SCHEDULED/$1
TimeoutStartSec=2h
Nice=10
IOSchedulingClass=idle
EOF
  write_file "$UNITS/$name.timer" 0644 <<EOF || true
# Written by kubeadm-ha.
[Unit]
Description=kubeadm-ha: when to run $1

[Timer]
OnCalendar=$2
Persistent=true${5:+
$5}

[Install]
WantedBy=timers.target
EOF
  # `systemctl enable` also reloads systemd, so no daemon-reload is needed.
  run_logged systemctl enable --now "$name.timer"
  add_service_to_baseline "$name.timer"
}

# unschedule STEP: removes the step's timer, and ends the step if it is running.
unschedule() {
  local name=kubeadm-ha-$1
  [[ -f $UNITS/$name.service ]] || return 0
  systemctl disable --now "$name.timer" >>"$LOG" 2>&1 || true
  systemctl stop "$name.service" >>"$LOG" 2>&1 || true
  # A failed unit stays in systemd's memory, even without its file.
  systemctl reset-failed "$name.service" >>"$LOG" 2>&1 || true
  rm -f "$UNITS/$name".{timer,service} "$SCHEDULED/$1" "/var/lib/systemd/timers/stamp-$name.timer"
  systemctl daemon-reload >>"$LOG" 2>&1 || true
}

# await_synchronized_clock: makes a step that systemd has started at a boot wait for NTP. The wait ends at the latest when the host has been
# up for five minutes, because a host that reaches no time server needs backups and certificates too. A dependency on time-sync.target
# would not do: by default that target does not wait for NTP, and with systemd-time-wait-sync it waits without a limit.
await_synchronized_clock() {
  local seconds uptime
  read -r seconds _ </proc/uptime
  uptime=$(as_number "${seconds%.*}")
  # systemd sets INVOCATION_ID for the services that it starts.
  [[ -n ${INVOCATION_ID:-} ]] && ((uptime < 300)) || return 0
  wait_until $((300 - uptime)) "the clock's synchronization" has_settled_clock || note "the clock is still not synchronized; continuing"
}

# has_settled_clock: succeeds if the clock is synchronized, or if no service is trying to synchronize it.
has_settled_clock() {
  local properties
  properties=$(clock_state)
  [[ $properties != *NTP=yes* || $properties == *NTPSynchronized=yes* ]]
}

clock_state() {
  timeout 5 timedatectl show --property NTP --property NTPSynchronized 2>>"$LOG" || true
}
