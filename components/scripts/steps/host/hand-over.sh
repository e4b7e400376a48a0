# Hands this host over to plain kubeadm, for `kubeadm-ha release`, and restarts nothing. The step removes our scripts from the host,
# and so cannot rely on them: the command sends the step together with all the functions that it uses.
# The command runs each ACTION on all its hosts before the next begins (docs/develop/design.md#releasing-a-cluster):
# - `check` and `check-cluster` change nothing;
# - `hold` makes `pulumi destroy` fail, so that it erases no host while only some are marked;
# - `mark` gives the host another owner, so that a teardown leaves it alone, and every other step refuses it;
# - `clean-cluster`, `clean-etcd` and `clean-host` remove kubeadm-ha's objects from the cluster, its keys from etcd, and its files.
# ADDRESS is for remove_etcd_records. With APT_SOURCE and KUBERNETES_REPOSITORY, leave_host gives the host its own source of Kubernetes'
# packages. ADOPT is only set for a host that the stack file lists under `adopt`.
# Uses cluster/hand-over-files.sh (leave_host).
# Uses cluster/hand-over-records.sh (check_own_cluster, is_released, refuse_open_turns, remove_cluster_records, remove_etcd_records).
# Uses host/adoptee.sh (is_unowned), host/adoption.sh (was_adopted), host/maintenance.sh (is_step_running).
# Uses host/unfinished-work.sh (how_to_finish, unfinished_work), lib/baseline.sh (BASELINES), lib/commands.sh (RUN_AGAIN).
# Uses lib/files.sh (write_if_changed), lib/flush.sh (mark_done), lib/lib.sh (MARKER, SCRIPTS, STATE, WITHOUT_LOCK, die, owner).
# Uses lib/schedule.sh (unschedule), node/node-rollback.sh (differs_from_former, node_files), roster/standing-down.sh (unwatch_roster).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${ROLE:?}" "${CLUSTER_ID:?}" "${ACTION:?}" "${APT_SOURCE?}" "${KUBERNETES_REPOSITORY?}" "${ADOPT:=}"

RUN_AGAIN="run \`kubeadm-ha release\` again"

# was_not_reached: succeeds on a host under `adopt` that the takeover never changed. Such a host has nothing of ours to hand over.
was_not_reached() {
  [[ -n $ADOPT ]] && is_unowned
}

# The checks must not hold the lock, because they test whether another step holds it. A host that the takeover has not reached must get no
# files of ours, such as the lock and the log.
if [[ $ACTION == check* ]] || was_not_reached; then export WITHOUT_LOCK=yes; fi

main() {
  if was_not_reached; then return; fi
  is_released || [[ $(owner) == "$CLUSTER_ID $HOST_NAME $ROLE" ]] ||
    die "this machine is not the $ROLE that the stack has prepared; its owner is: $(owner | grep . || echo nobody)" \
      "check its address; if the machine was lost, set \`gone: true\` and run \`pulumi up\`"
  case $ACTION in
    check) is_released || refuse_work_under_way ;;
    check-cluster)
      check_own_cluster
      refuse_open_turns
      ;;
    hold) is_released || hold_claim ;;
    mark) mark_released ;;
    clean-*)
      # `;;&` goes on to the action's own branch below.
      is_released || die "this host is not marked as released" "$RUN_AGAIN"
      ;;&
    clean-cluster) remove_cluster_records ;;
    clean-etcd) remove_etcd_records ;;
    clean-host) leave_host ;;
  esac
}

# refuse_work_under_way: ends the step if something runs here, or if a run has left work half done, such as a rotation of the CA. Only
# kubeadm-ha's files say how to finish such work, and the release removes them.
refuse_work_under_way() {
  local file finisher meaning
  ! is_step_running || die "a run of Pulumi, a backup or another command is at work here" "wait until it has ended, then $RUN_AGAIN"
  # This timer is active while `kubeadm-ha drill` keeps up a deliberate fault on this host. The timer ends that fault.
  ! systemctl is-active -q kubeadm-ha-end-drill.timer || die "a drill is under way" "wait until it has ended, then $RUN_AGAIN"
  while read -r file finisher _ meaning; do
    if [[ -z $file ]] || has_former_settings "$file"; then continue; fi
    die "work is unfinished here: $meaning ($file)" "$(how_to_finish "$finisher"), then $RUN_AGAIN"
  done <<<"$(unfinished_work)"
}

# has_former_settings FILE: succeeds if this marker of unfinished work is from a failed takeover, and the node still runs with its settings
# from before. Such a marker must not block the release: perhaps no run can succeed on that node, and then nothing would remove the marker.
has_former_settings() {
  local files
  was_adopted || return 1
  case ${1##*/} in
    former-kubelet)
      # This directory has the node's files from before an update. If they equal the present files, the update has left no change.
      mapfile -t files < <(node_files)
      ! differs_from_former "${files[@]}"
      ;;
    # This file says that the API server has yet to read a new CA of etcd. Without the baseline `update`, no update has succeeded here.
    new-etcd-ca) [[ ! -e $BASELINES/update ]] ;;
    *) return 1 ;;
  esac
}

# hold_claim: turns the claim file into a directory, to make `pulumi destroy` fail. Pulumi deletes all claims before the first teardown.
# That deletion cannot remove a directory (launch/claim.sh), so it fails, and no host is erased.
hold_claim() {
  [[ -d $STATE/claim ]] || rm -f "$STATE/claim"
  mkdir -p "$STATE/claim"
}

# mark_released: makes the host refuse our steps, puts `released-` before the cluster's id in the file MARKER, and stops our timers. That
# file must not be deleted: without it, a teardown would remove the files of the setting `registries`, and `prepare` would accept the host.
mark_released() {
  local step
  # The steps that are installed on the host start through $SCRIPTS/run, a copy of launch/run.sh.
  write_if_changed "$SCRIPTS/run" 0755 "$(refusing_runner)"
  mark_done "$MARKER" "cluster=released-$CLUSTER_ID
name=$HOST_NAME
role=$ROLE"
  for step in backup renew-certificates approve-kubelets write-metrics restore-rules; do unschedule "$step"; done
  unwatch_roster
}

# refusing_runner: prints a replacement for launch/run.sh that refuses every step, except for the steps that Pulumi runs for a deletion.
refusing_runner() {
  cat <<RUNNER
#!/usr/bin/env bash
# Written by kubeadm-ha. It answers for all steps since this host was released.
[[ -t 0 ]] || cat >/dev/null
case \$1 in teardown | remove-monitoring) exit 0 ;; esac
echo "$HOST_NAME: \$1: this host was released to plain kubeadm; nothing was changed" >&2
echo "  fix: manage the cluster with kubeadm, and give up this stack (kubeadm-ha/docs/operate/releasing.md)" >&2
exit 1
RUNNER
}
