# Prepares a stacked or an external etcd for its next minor version, before the first member is upgraded.
# A checkpoint is raft's own snapshot (member/snap/*.snap), from which a starting member replays its log. It is not a backup.
# Uses etcd/etcdctl.sh (etcd_members, etcd_metric, etcdctl_at, host_of, serves, status_field), lib/commands.sh (RUN_AGAIN).
# Uses lib/lib.sh (LOG, PKI, as_number, die, not_checked, note), lib/ports.sh (tcp_open), lib/records.sh (pick), lib/versions.sh (older).
# Uses lib/wait.sh (wait_until, waited).
# Reads the parameters INTERMEDIATE_ETCD.

# running_versions ASKED: prints the versions of the members that answer, the oldest first.
running_versions() {
  local address
  for address in $(answering_members "$1"); do
    etcdctl_at "$address" endpoint status -w fields 2>>"$LOG" | status_field Version || true
  done | sort -V -u
}

# answering_members ASKED: prints the addresses of the members whose client port this host reaches. The port is tested because, during
# an adoption, a member that is still the user's may advertise a client URL that this host cannot use.
answering_members() {
  local client
  # A member that has never started has the client URL `-`.
  for client in "$1" $(etcd_members "$1" | pick etcd client client!=- client!="https://$1:2379"); do
    if tcp_open "$(host_of "$client")" 2379; then printf '%s\n' "$(host_of "$client")"; fi
  done
}

# release_before_upgrade RUNNING: prints the release from which etcd will be upgraded. That is INTERMEDIATE_ETCD, a later patch release of
# the running minor version, if this run installs it first. Otherwise it is the running release.
release_before_upgrade() {
  local release=$1
  if [[ ${release%.*} == "${INTERMEDIATE_ETCD%.*}" ]] && older "$release" "$INTERMEDIATE_ETCD"; then release=$INTERMEDIATE_ETCD; fi
  printf '%s' "$release"
}

# make_etcd_ready_for ASKED RELEASE: makes etcd save a new checkpoint, so that RELEASE replays no old log entries that it cannot handle.
# etcd has no command for that, but saves a checkpoint after every `snapshot-count` entries. So this fills the log with empty entries
# (docs/develop/design.md#etcd-between-minor-versions).
make_etcd_ready_for() {
  [[ $2 == 3.[67].* ]] || return 0
  # The two words are the newest version that runs, and the wanted release.
  case "$(running_versions "$1" | tail -n 1) $2" in
    3.5.*\ 3.6.*) reach_first_checkpoint "$1" ;;
    3.6.*\ 3.7.*) reach_new_checkpoints "$1" "$2" ;;
  esac
}

# reach_first_checkpoint ASKED: fills a young cluster's log to just over 10,000 entries, after which etcd saves its first checkpoint.
# Without a checkpoint, etcd 3.6 replays the entry that set the cluster's version to 3.5, and takes that for a downgrade. It then saves a
# checkpoint in the middle of the replay, which lacks the members that joined later (docs/develop/design.md#lost-voters).
reach_first_checkpoint() {
  local index begin=$SECONDS
  # The raft index is the number of entries that the log has had so far.
  index=$(etcdctl_at "$1" endpoint status -w fields | status_field RaftIndex | as_number)
  for (( ; index < 10100; index += 1000)); do
    write_empty_entries "$1" 1000 2>>"$LOG" && continue
    not_checked "whether etcd has saved its first checkpoint, because its HTTP API accepts no write" \
      "if a member is not ready after the upgrade, run \`kubeadm-ha repair HOST --put-aside etcd\`"
    return
  done
  waited "$begin" "etcd's first checkpoint"
}

# reach_new_checkpoints ASKED RELEASE: makes each member save a new checkpoint, because etcd 3.7 exits at a log entry that 3.5 has written.
# Nothing is written if every member has saved three checkpoints since its start, because no member replays such an entry then.
reach_new_checkpoints() {
  # `before` gets each member's number of checkpoints.
  local asked=$1 release=$2 address count may_have_old_entries=no begin=$SECONDS
  local -A before=()
  for address in $(answering_members "$asked"); do
    # A member that answers a read has applied all entries so far.
    serves "$address" || continue
    count=$(checkpoints_of "$address")
    if [[ -z $count ]]; then
      not_checked "whether etcd $release can read the log of the member at $address, which shows no metrics" \
        "if that member does not start, let etcd 3.6 write more than 10,000 entries, then $RUN_AGAIN"
      continue
    fi
    before[$address]=$count
    # A member may have saved its first two checkpoints while it replayed its old log. Entries of 3.5 may then still follow them in the log.
    ((count >= 3)) || may_have_old_entries=yes
  done
  [[ $may_have_old_entries == yes ]] || return 0
  note "writing empty entries until etcd's log has none of etcd 3.5"
  local advice="$RUN_AGAIN when etcd has written three times its snapshot-count of entries (usually 30,000) since its last member\
 started; no etcd member was upgraded"
  wait_until 20 "etcd's HTTP API" write_empty_entries "$asked" 1 ||
    die "etcd $release may be unable to read etcd's log, and etcd's HTTP API accepts no write: $(tail -n 1 "$LOG" | cut -c 1-300)" "$advice"
  # Entries are written until each member has saved one more checkpoint than it had before.
  for address in "${!before[@]}"; do
    until count=$(checkpoints_of "$address") && ((${count:-0} > $(as_number "${before[$address]}"))); do
      ((SECONDS - begin < 600)) ||
        die "etcd $release may be unable to read the log of the member at $address, which has saved no checkpoint in ten minutes" "$advice"
      write_empty_entries "$asked" 1000 2>>"$LOG" || sleep 5
    done
  done
  waited "$begin" "etcd's checkpoints"
}

# checkpoints_of ADDRESS: prints how many checkpoints that member has saved since its start, or nothing if it does not answer.
checkpoints_of() {
  etcd_metric "$1" etcd_debugging_snap_save_total_duration_seconds_count | as_number
}

# write_empty_entries ASKED COUNT: adds COUNT entries to etcd's log, each by deleting a key that does not exist. That changes neither the
# data nor the revision. This uses etcd's HTTP API, because etcdctl would have to start once for each entry. curl turns `[1-COUNT]` in the
# URL into that many requests.
write_empty_entries() {
  timeout 60 curl --fail --no-progress-meter --parallel --parallel-max 4 --max-time 10 --cacert "$PKI/etcd/ca.crt" \
    --cert "$PKI/etcd/client.crt" --key "$PKI/etcd/client.key" --data "$(jq -nc '{key: ("kubeadm-ha/nothing" | @base64)}')" \
    "https://$1:2379/v3/kv/deleterange?[1-$2]" >/dev/null
}
