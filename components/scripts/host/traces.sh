# Reads for `kubeadm-ha status` what this host has recorded of faults that come and go. Each function read_* prints a line of JSON
# (cli/shared/health/facts.ts), or nothing. Times are ages in seconds.
# Uses lib/json.sh (json_list_under, json_object), lib/lib.sh (LOG, LOG_DIRECTORY).

read_link() {
  local verdict
  verdict=$(link_verdict)
  [[ -z $verdict ]] || json_object link="$verdict"
}

# link_verdict: prints what keepalived's check has found out about this host's own link. The user nobody writes the file, and it is only
# up to date while keepalived runs.
link_verdict() {
  local file=/run/kubeadm-ha-link/verdict
  [[ -f $file ]] && systemctl is-active -q keepalived || return 0
  timeout 1 head -c 16 "$file" 2>>"$LOG" | awk 'NR == 1 && $1 ~ /^(good|recovering|lossy)$/ { print $1 }' || true
}

# read_take_outs: reports the last 100 times in the last hour that a guard of this host has found a fault of a server.
read_take_outs() {
  local server age
  last_hour --unit 'kubeadm-ha-guard-*' |
    sed -nE 's/^([0-9]+)[^ ]* [^ ]+ ([a-z0-9.-]+) (is taken out: (unreachable|silent|unhealthy|no-etcd)$|does not answer: ).*/\1 \2/p' |
    tail -n 100 | awk -v now="$EPOCHSECONDS" '{ print $2, now - $1 }' |
    while read -r server age; do json_object server="$server" age:="$age"; done | json_list_under takeOuts
}

# read_changes: reports when steps that may restart something have run in the last hour, each from its first note to its last one. Only
# the steps that take a lock have a log. Of these, the ones in the pattern restart nothing.
read_changes() {
  local began ended
  last_hour --identifier kubeadm-ha | awk -v now="$EPOCHSECONDS" -v logs="$(cd "$LOG_DIRECTORY" 2>/dev/null && echo '' ./*.log '')" '
    { step = $3; age = now - int($1) }
    !sub(/:$/, "", step) || step ~ /^(backup|keep-stack|rehearse-restore|plan-maintenance|probe)$/ || !index(logs, " ./" step ".log ") { next }
    $4 == "begin" || !(step in run) { began[run[step] = ++runs] = age }
    { ended[run[step]] = age }
    END { for (i = 1; i <= runs; i++) print began[i], ended[i] }' |
    while read -r began ended; do json_object began:="$began" ended:="$ended"; done | json_list_under changes
}

# last_hour OPTION...: prints the journal's lines of the last hour that these options select, as `TIME PROGRAM: TEXT`.
last_hour() {
  timeout 1 journalctl --quiet --no-pager --no-hostname --output short-unix --since -1h "$@" 2>>"$LOG" || true
}
