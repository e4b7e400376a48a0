# Helpers with which the step `diagnose` reports a failing part of a host, such as containerd or etcd. Each report quotes the last error
# from the part's own log, which helps the user even if none of our checks knows the cause.
# A function examine_* succeeds silently, or reports a fault and fails. So `a && b` and `… || return` stop at the first fault.
# Uses lib/lib.sh (LOG, as_number, print_text).

# report_cause PART CODE TEXT [ERROR]: prints its arguments as one line, separated by tabs. It always returns 1, so that the caller stops
# before it examines the parts that depend on this part. cli/shared/health/diagnosis.ts explains the codes, such as `stopped` and `down`.
report_cause() {
  local error=${4:-}
  error=${error//[$'\t\n']/ }
  print_text "$1"$'\t'"$2"$'\t'"$3"$'\t'"${error:0:1000}"
  return 1
}

# service_state SERVICE: prints `runs`, `stopped` for a service that somebody has stopped, or `fails`. A service in a crash loop is active
# for a part of the time. So an active service also counts as `fails` if systemd has restarted it within the last 15 seconds.
service_state() {
  local state result restarts active_since=0 name value uptime
  while IFS='=' read -r name value; do
    case $name in
      ActiveState) state=$value ;;
      Result) result=$value ;;
      NRestarts) restarts=$(as_number "$value") ;;
      ActiveEnterTimestampMonotonic) active_since=$(as_number "$value") ;;
    esac
  done < <(systemctl show --property=ActiveState,Result,NRestarts,ActiveEnterTimestampMonotonic "$1")
  # uptime is in seconds since the boot, and active_since in microseconds since the boot.
  read -r uptime _ </proc/uptime
  if [[ $state == inactive && $result == success ]]; then
    echo stopped
  elif [[ $state == @(active|reloading) ]] && ((restarts == 0 || $(as_number "${uptime%.*}") - active_since / 1000000 > 15)); then
    echo runs
  else
    echo fails
  fi
}

# service_log SERVICE: prints the service's journal since its last start. If that start followed a crash, the lines of the crashed start
# come first. Older lines are left out, because their errors may belong to damage that has been repaired since.
service_log() {
  # `last` collects the lines since the last start, and `before` has those of the start before. A start begins at "Starting", or at a
  # "Started" that no "Starting" has announced. systemd logs "Scheduled restart job" after a crash.
  journalctl --boot -u "$1" -n 5000 -o cat --no-pager 2>>"$LOG" | awk '
    /^Starting / || (/^Started / && !is_starting) {
      before = has_crashed ? last : ""
      last = ""
      has_crashed = 0
      is_starting = /^Starting /
    }
    /^Started / { is_starting = 0 }
    /: Scheduled restart job/ { has_crashed = 1 }
    { last = last $0 "\n" }
    END { printf "%s%s", before, last }' || true
}

# pod_log NAME: prints the end of the log of a static pod's last container.
pod_log() {
  local newest
  # find prints `TIME PATH` for each log file. sed then removes containerd's prefix from each line: the time, the stream, and F or P.
  newest=$(find /var/log/pods/kube-system_"$1-$HOST_NAME"_*/"$1" -name '*.log' -printf '%T@ %p\n' 2>>"$LOG" | sort -n | tail -n 1) || true
  [[ -z $newest ]] || tail -n 5000 "${newest#* }" | sed -E 's/^[^ ]+ std(out|err) [FP] //'
}

# This pattern matches the lines in which programs say why they exit. The whole log is searched, because a long stack trace may follow.
LAST_WORDS='^panic: |^fatal error: |^unexpected fault address|"level":"(panic|fatal)"|level=fatal|^F[0-9]{4} |command failed|^(Error|containerd): '
LAST_WORDS+='|^exec .*: |\[ALERT\] .*(parsing|annot|failed)|\[emerg\] |Failed to start (ContainerManager|cAdvisor)|failed to load plugin.*cri'
# Ordinary errors only count in the last 40 lines, because a healthy service logs some too.
OTHER_ERRORS='^E[0-9]{4} |"level":"error"|level=error'
# systemd logs these words for a program that could not log anything itself.
SYSTEMD_ERRORS='Failed (at step|to (execute|locate|spawn))|Main process exited'

# best_error_line < LOG: prints the line that best says why a part has failed, or nothing. It tries the three patterns above in their order,
# and takes the last match. In a JSON line of etcd, sed removes the fields up to `caller`, and the stack trace.
best_error_line() {
  local log end
  log=$(cat)
  end=$(tail -n 40 <<<"$log")
  { grep -aE "$LAST_WORDS" <<<"$log" || grep -aE "$OTHER_ERRORS" <<<"$end" || grep -aE "$SYSTEMD_ERRORS" <<<"$end" || true; } |
    tail -n 1 | sed -E 's/^\{"level":.*"caller":"[^"]*",//; s/,"stacktrace":.*//'
}

# service_finding SERVICE PROBLEM: reports a service that the caller has found not to work. PROBLEM, such as "does not answer", is only
# used if systemd says that the service runs.
service_finding() {
  local state
  state=$(service_state "$1")
  case $state in
    stopped) report_cause "$1" stopped "$1 is stopped" ;;
    fails) report_cause "$1" down "$1 does not stay up" "$(service_log "$1" | best_error_line)" ;;
    runs) report_cause "$1" down "$1 $2" "$(service_log "$1" | best_error_line)" ;;
  esac
}
