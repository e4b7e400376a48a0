# Measures for `kubeadm-ha status` how long this host's etcd member waits for its disk (cli/shared/health/facts.ts).
# etcd's own figures count, because a test file may be faster than etcd's log. They are sums since etcd's start, so the present is the
# difference of two readings.
# Uses lib/lib.sh (LOG, PKI), lib/paths.sh (ETCD_DATA).

# read_etcd_disk ADDRESS SECONDS: reports the disk if each flush of etcd's log now takes over 32 ms, and whether processors are free.
read_etcd_disk() {
  local milliseconds
  milliseconds=$(flush_milliseconds "$1" "$2")
  # No flush ends if etcd lacks quorum, or if the disk hangs. `timeout` exits with 124 after its time limit.
  if [[ $milliseconds == none ]]; then
    milliseconds=''
    timeout 1 sync --data "$ETCD_DATA"/member/wal/*.wal 2>>"$LOG" || (($? != 124)) || milliseconds=1000
  fi
  [[ -n $milliseconds ]] || return 0
  jq -nc --argjson slowEtcdDisk "$milliseconds" --argjson cpusFree "$(cpus_are_free && echo true || echo false)" '$ARGS.named'
}

# flush_milliseconds ADDRESS SECONDS: prints the mean time of the flushes if all are slow, and `none` if there is no flush. An idle member
# flushes nothing, so it is asked for its alarms three times. Such a request changes nothing, but goes through etcd's log.
flush_milliseconds() {
  local request=(curl --disable --silent --fail --noproxy '*' --cacert "$PKI/etcd/ca.crt" --cert "$PKI/etcd/client.crt" --key "$PKI/etcd/client.key")
  local before after
  before=$(timeout "$2" "${request[@]}" "https://$1:2379/metrics" | flush_counters) || return 0
  timeout "$2" "${request[@]}" --data '{"action":"GET"}' "https://$1:2379/v3/maintenance/alarm?[1-3]" >/dev/null || true
  after=$(timeout "$2" "${request[@]}" "https://$1:2379/metrics" | flush_counters) || return 0
  # One slow flush alone is an outlier, unless it has taken half a second.
  awk 'NF == 6 {
    fast = $4 - $1; seconds = $5 - $2; flushes = $6 - $3
    if (flushes == 0) print "none"
    else if (fast == 0 && (flushes > 1 || seconds > 0.5)) printf "%d\n", 1000 * seconds / flushes
  }' <<<"$before $after"
}

# flush_counters < METRICS: prints `FAST SECONDS FLUSHES`: how many flushes took 32 ms at most, the time of all flushes, and their number.
flush_counters() {
  awk '/^etcd_disk_wal_fsync_duration_seconds_(bucket[{]le="0.032"[}]|sum|count) / { printf "%s ", $2 }'
}

# cpus_are_free: succeeds if tasks have waited for a processor during less than a quarter of the last ten seconds.
cpus_are_free() {
  grep -qE '^some avg10=(1?[0-9]|2[0-4])\.' /proc/pressure/cpu 2>>"$LOG"
}
