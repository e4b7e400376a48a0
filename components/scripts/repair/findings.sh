# Lets the step diagnose report a part of a host that fails, such as containerd or etcd, together with that part's own last error. The
# part's error also explains the causes that no check knows.
# Uses lib/lib.sh (as_number, print_text).

# report_cause PART CODE TEXT [ERROR]: prints a line with tabs between these columns, and fails, so that the parts that depend on this part
# are not examined. cli/commands/status/diagnosis.ts explains the codes.
report_cause() {
  local error=${4:-}
  error=${error//[$'\t\n']/ }
  print_text "$1"$'\t'"$2"$'\t'"$3"$'\t'"${error:0:1000}"
  return 1
}

# service_state SERVICE: prints `runs`, `stopped` for a service that somebody has stopped, or `fails`. A service that systemd has started
# again within the last 15 seconds fails, because a crash loop is active for a part of the time. systemd's timestamp is in microseconds.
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
  read -r uptime _ </proc/uptime
  if [[ $state == inactive && $result == success ]]; then
    echo stopped
  elif [[ $state == @(active|reloading) ]] && ((restarts == 0 || $(as_number "${uptime%.*}") - active_since / 1000000 > 15)); then
    echo runs
  else
    echo fails
  fi
}

# service_log SERVICE: prints the journal of its last start, and of the start before that if the service has crashed then. Earlier errors
# may belong to damage that has been repaired since.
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
  newest=$(find /var/log/pods/kube-system_"$1-$HOST_NAME"_*/"$1" -name '*.log' -printf '%T@ %p\n' 2>>"$LOG" | sort -n | tail -n 1) || true
  [[ -z $newest ]] || tail -n 5000 "${newest#* }" | sed -E 's/^[^ ]+ std(out|err) [FP] //'
}

# Programs say with these words why they exit. A stack trace of any length may follow.
LAST_WORDS='^panic: |^fatal error: |^unexpected fault address|"level":"(panic|fatal)"|level=fatal|^F[0-9]{4} |command failed|^(Error|containerd): '
LAST_WORDS+='|^exec .*: |\[ALERT\] .*(parsing|annot|failed)|\[emerg\] |Failed to start (ContainerManager|cAdvisor)|failed to load plugin.*cri'
# Other errors only count at the end of a log, because a part that works has some too.
OTHER_ERRORS='^E[0-9]{4} |"level":"error"|level=error'
# systemd logs these words for a program that could not log anything itself.
SYSTEMD_ERRORS='Failed (at step|to (execute|locate|spawn))|Main process exited'

# best_error_line < LOG: prints the line that best says why a part has failed, or nothing. etcd's JSON loses its prefix and its stack trace.
best_error_line() {
  local log end
  log=$(cat)
  end=$(tail -n 40 <<<"$log")
  { grep -aE "$LAST_WORDS" <<<"$log" || grep -aE "$OTHER_ERRORS" <<<"$end" || grep -aE "$SYSTEMD_ERRORS" <<<"$end" || true; } |
    tail -n 1 | sed -E 's/^\{"level":.*"caller":"[^"]*",//; s/,"stacktrace":.*//'
}

# service_finding SERVICE PROBLEM: reports a service that does not work. PROBLEM is the text for the case that the service runs.
service_finding() {
  local state
  state=$(service_state "$1")
  case $state in
    stopped) report_cause "$1" stopped "$1 is stopped" ;;
    fails) report_cause "$1" down "$1 does not stay up" "$(service_log "$1" | best_error_line)" ;;
    runs) report_cause "$1" down "$1 $2" "$(service_log "$1" | best_error_line)" ;;
  esac
}
