# Makes this host a member of the external etcd, or updates its member to the stack file's release, settings and certificates. It prints the
# member's id. The hosts run this step one after the other. Some upgrades of etcd to the next minor version need a certain patch release of
# the present minor version first. If INTERMEDIATE_ETCD names such a release, the step only installs that.
# ETCD_ENVIRONMENT and ETCD_UNIT are the wanted texts of the files ETCD_SETTINGS and ETCD_SERVICE.
# Uses backup/restore.sh (put_data_aside).
# Uses etcd/etcd-member.sh (ETCD_SERVICE, ETCD_SETTINGS, ETCD_START, await_healthy_member, configure_member, delete_data).
# Uses etcd/etcd-member.sh (die_without_majority, install_certificates, last_errors, refuse_another_etcd, refuse_unknown_data, start_etcd).
# Uses etcd/etcd-member.sh (start_once, stop_external_etcd, stored_member_id), etcd/etcd-release.sh (RELEASES, install_release).
# Uses etcd/etcdctl.sh (etcd_members, etcdctl_at, has_data, healthy_member, initial_cluster, learner_started, member_ids, own_membership).
# Uses etcd/etcdctl.sh (promote, serves).
# Uses etcd/former-etcd.sh (awaits_takeover, forget_former_etcd, former_unit, is_being_replaced, remember_former_etcd).
# Uses etcd/former-etcd.sh (replace_former_files, return_former_files, save_former_files, start_former_etcd), etcd/quorum.sh (can_restart).
# Uses etcd/release-member.sh (release_member), etcd/remove-members.sh (remove_members_at), host/first-format.sh (convert_etcd_member).
# Uses lib/baseline.sh (add_service_to_baseline, add_to_baseline), lib/commands.sh (RUN_AGAIN, cannot_check, repair_advice, run_logged).
# Uses lib/dates.sh (epoch_seconds), lib/files.sh (contains, write_if_changed), lib/lib.sh (LOG, as_number, die, note).
# Uses lib/paths.sh (ETCD_MEMBER, ETCD_PKI), lib/proxy.sh (use_proxy), lib/records.sh (pick), lib/versions.sh (older).
# Uses lib/wait.sh (wait_until).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${CLUSTER_ID:?}" "${ETCD_VERSION:?}" "${MEMBERS:?}"
: "${ETCD_ENVIRONMENT:?}" "${ETCD_UNIT:?}"
: "${INTERMEDIATE_ETCD:=}" "${ETCD_SOURCE:=}" "${SHA256_AMD64:=}" "${SHA256_ARM64:=}" "${PROXY_EXCEPTIONS:=}"

PEER_URL=https://$ADDRESS:2380
DAMAGED="see journalctl -u etcd; if its data are damaged, $(repair_advice "$HOST_NAME")"

main() {
  if [[ -n $INTERMEDIATE_ETCD ]]; then
    # The parameter BASELINE makes a step record its files for `kubeadm-ha drift`. This partial step must keep the last whole join's record.
    unset BASELINE
    install_intermediate_release
    return
  fi
  # The file ETCD_START has settings for the first start of a new member. An interrupted join may have left it behind.
  rm -f "$ETCD_START"
  local asked id entry=
  # An adopted host still runs the user's own etcd service.
  if awaits_takeover; then take_over_member; fi
  # A host that kubeadm-ha 0.1.0 has set up still has the cluster's old id in ETCD_MEMBER, the file with the cluster's and the member's id.
  convert_etcd_member
  # `id` is empty unless this host has a member's data. `entry` is what etcd has under that id: `voter`, `learner` or nothing.
  id=$(stored_member_id)
  # A stopped member is started first, because the quorum may depend on it. That is safe: with its data it can only rejoin its own cluster.
  if [[ -n $id ]]; then start_if_down; fi
  asked=$(await_healthy_member "$MEMBERS") || die_without_majority "$MEMBERS"
  refuse_another_etcd "$asked"
  if [[ -n $id ]]; then entry=$(own_membership "$asked" "$id"); fi
  if [[ $entry == voter ]]; then
    note "already a member"
    update_member "$asked"
  elif [[ $entry == learner ]] && is_running && finish_learner "$asked" "$id"; then
    # An interrupted join had left a learner, and finish_learner in the condition has just promoted it.
    :
  else
    join_as_learner
  fi
  wait_for_etcd "this member" serves "$ADDRESS" || die "this host's etcd does not serve:
$(last_errors)" "$DAMAGED"
  rm -f "$ETCD_START"
  run_logged systemctl enable etcd
  verify_certificates
  remove_old_releases
  add_member_to_baseline
  stored_member_id
}

# install_intermediate_release: restarts a member with the patch release that it must run before the next minor version. The member keeps
# its settings, because the wanted ones are for that next version. A host without a member, or with a later release, is left alone.
install_intermediate_release() {
  local asked id release settings unit
  id=$(stored_member_id)
  [[ -n $id && -f $ETCD_SERVICE ]] || return 0
  # The unit starts RELEASES/vVERSION/etcd, and so shows the installed release.
  release=$(sed -nE "s|^ExecStart=$RELEASES/v([0-9.]+)/etcd.*|\1|p" "$ETCD_SERVICE")
  [[ -n $release ]] || cannot_check "whether this member needs etcd $INTERMEDIATE_ETCD, because its unit starts another program" \
    "set etcd.version to $INTERMEDIATE_ETCD for one run"
  if older "$INTERMEDIATE_ETCD" "$release"; then return 0; fi
  # The download runs in a subshell, so that nothing else uses the proxy. It is a job, because bash ignores `set -e` inside `(...) || exit`.
  {
    use_proxy
    install_release "$INTERMEDIATE_ETCD"
  } &
  wait $! || exit 1
  start_if_down
  asked=$(await_healthy_member "$MEMBERS") || die_without_majority "$MEMBERS"
  refuse_another_etcd "$asked"
  [[ $(own_membership "$asked" "$id") == voter ]] || return 0
  settings=$(<"$ETCD_SETTINGS")
  unit=$(sed "s|$RELEASES/v$release/|$RELEASES/v$INTERMEDIATE_ETCD/|" "$ETCD_SERVICE")
  # The unit's release alone proves nothing, because an interrupted run may have written the unit without a restart.
  if [[ $release == "$INTERMEDIATE_ETCD" ]] && serves_with_settings; then return; fi
  if serves "$ADDRESS"; then release_member "$asked" "$MEMBERS" can_restart; fi
  note "etcd $INTERMEDIATE_ETCD comes before the next minor version"
  restart_with_new_settings "$INTERMEDIATE_ETCD" "$settings" "$unit"
}

# take_over_member: replaces the user's ("former") etcd service with ours, or finishes that after an interruption. The member keeps its id
# and its data. If our service fails, the user's comes back.
take_over_member() {
  local asked unit id said
  unit=$(former_unit)
  if ! is_being_replaced; then
    # The user's files are still untouched. The user's service must work first, and is recorded again as it runs now.
    start_former_etcd
    wait_until 300 "$unit" serves "$ADDRESS" || die "the etcd member of this host does not serve; nothing was changed" \
      "see journalctl -u $unit and the other members, then $RUN_AGAIN"
    remember_former_etcd
    unit=$(former_unit)
  fi
  if serves "$ADDRESS"; then
    asked=$(await_healthy_member "$MEMBERS") || die_without_majority "$MEMBERS"
    refuse_another_etcd "$asked"
    release_member "$asked" "$MEMBERS" can_restart
  fi
  # This saves the user's files for a rollback, unless an interrupted run has saved them, and may have replaced some since.
  is_being_replaced || save_former_files
  note "taking the member over from $unit"
  # This is a background job, because bash would ignore `set -e` inside `if ! (replace_former_files)`.
  replace_former_files "$ETCD_VERSION" "$ETCD_ENVIRONMENT" "$ETCD_UNIT" &
  if ! wait $!; then
    return_former_files
    exit 1
  fi
  if ! restart_etcd; then
    said=$(last_errors)
    note "rolling back to $unit"
    return_former_files
    wait_until 300 "$unit" serves "$ADDRESS" || die "etcd works neither as our service nor as yours:
$said" "see journalctl -u $unit and the other members, then $RUN_AGAIN"
    die "etcd does not work as our service:
$said" "see journalctl -u etcd, correct etcd in the stack file, then $RUN_AGAIN; this member runs as your $unit again"
  fi
  id=$(member_ids "$ADDRESS" "$ADDRESS")
  write_if_changed "$ETCD_MEMBER" 0600 "$CLUSTER_ID $id"
  forget_former_etcd
}

# add_member_to_baseline: records the member's files for `kubeadm-ha drift`. Writing a file would record it too, but this step may write
# none, for example if it only promotes a learner.
add_member_to_baseline() {
  local file
  for file in "$ETCD_SETTINGS" "$ETCD_SERVICE" "$ETCD_PKI"/{ca.crt,{server,peer,client}.{crt,key}}; do add_to_baseline file "$file"; done
  add_service_to_baseline etcd
}

remove_old_releases() {
  local release
  for release in /opt/etcd/v*; do
    [[ $release == "/opt/etcd/v$ETCD_VERSION" ]] || rm -rf "$release"
  done
}

start_if_down() {
  if [[ -f $ETCD_SERVICE ]] && ! serves "$ADDRESS"; then
    install_certificates
    start_etcd
  fi
}

# wait_for_etcd WHAT COMMAND...: waits until the command succeeds, for up to five minutes, because gigabytes of data take that long to load
# or to arrive. It gives up early if etcd keeps crashing.
wait_for_etcd() {
  local restarts
  restarts=$(count_restarts)
  # succeeds_or_keeps_crashing also ends the wait after crashes, so the command runs once more for the result.
  wait_until 300 "$1" succeeds_or_keeps_crashing "$restarts" "${@:2}" && "${@:2}" >>"$LOG" 2>&1
}

# succeeds_or_keeps_crashing RESTARTS COMMAND...: succeeds if the command does, or after three more crashes of etcd.
# RESTARTS is the number of times that etcd had restarted before the wait.
succeeds_or_keeps_crashing() {
  "${@:2}" || (($(count_restarts) >= $(as_number "$1") + 3))
}

# count_restarts: prints how often systemd has started etcd again after it had ended.
count_restarts() {
  systemctl show -p NRestarts --value etcd | as_number
}

# update_member ASKED: gives a member its certificates and settings. etcd uses renewed certificates at once, and everything else only after
# a restart.
update_member() {
  install_certificates
  # If both files have the wanted text, a restart is only needed if etcd has not read them yet. configure_member also links etcd's programs.
  if contains "$ETCD_SETTINGS" "$ETCD_ENVIRONMENT" && contains "$ETCD_SERVICE" "$ETCD_UNIT"; then
    configure_member "$ETCD_VERSION" "$ETCD_ENVIRONMENT" "$ETCD_UNIT"
    if is_running && ! started_before_settings; then return; fi
  fi
  if serves "$ADDRESS"; then release_member "$1" "$MEMBERS" can_restart; fi
  restart_with_new_settings "$ETCD_VERSION" "$ETCD_ENVIRONMENT" "$ETCD_UNIT"
}

# restart_with_new_settings VERSION SETTINGS UNIT: restarts etcd. If it does not work, it gets its previous settings, and the step ends.
restart_with_new_settings() {
  local environment unit said
  environment=$(cat "$ETCD_SETTINGS" 2>>"$LOG") || true
  unit=$(cat "$ETCD_SERVICE" 2>>"$LOG") || true
  note "restarting with new settings"
  configure_member "$@"
  if restart_etcd; then return; fi
  said=$(last_errors)
  note "rolling back to the previous settings"
  configure_member "$1" "$environment" "$unit"
  restart_etcd || die "etcd works neither with the new settings nor with the previous ones:
$said" "$DAMAGED"
  die "etcd does not work with the new settings:
$said" "correct etcd in the stack file, then $RUN_AGAIN; this member has its previous settings back"
}

restart_etcd() {
  run_logged systemctl restart --no-block etcd
  wait_for_etcd "the restart" serves_with_settings
}

# is_running: succeeds if etcd has a process, even if it waits for a leader and its service is still activating.
is_running() {
  [[ $(systemctl show -p ActiveState --value etcd) == *activ* && $(systemctl show -p MainPID --value etcd) != 0 ]]
}

# started_before_settings: succeeds if etcd was started before its settings or its unit, which names the release, were written.
started_before_settings() {
  local started file
  started=$(TZ=UTC systemctl show -p ExecMainStartTimestamp --value etcd | epoch_seconds)
  for file in "$ETCD_SERVICE" "$ETCD_SETTINGS"; do
    if (($(stat -c %Y "$file") > started)); then return 0; fi
  done
  return 1
}

# serves_with_settings: succeeds if etcd runs with its present settings, and serves.
serves_with_settings() {
  systemctl is-active -q etcd && ! started_before_settings && serves "$ADDRESS"
}

# join_as_learner: joins through another member. A learner has no vote until it has all data.
join_as_learner() {
  local asked id
  asked=$(healthy_member "$MEMBERS" "$ADDRESS") || die "no other etcd member answers; nothing was started" \
    "bring back enough etcd members for quorum, then $RUN_AGAIN"
  refuse_another_etcd "$asked"
  refuse_unknown_data
  stop_external_etcd
  # etcd may still have a member with this address: the learner of an interrupted join, or the member of a machine that was wiped.
  remove_members_at "$asked" "$ADDRESS" "$HOST_NAME"
  # Old data are kept aside: a host that was in maintenance during a restore may have newer data than the restored snapshot.
  if has_data; then put_data_aside; fi
  delete_data
  install_certificates
  configure_member "$ETCD_VERSION" "$ETCD_ENVIRONMENT" "$ETCD_UNIT"
  wait_until 90 "etcd to accept a learner" add_learner "$asked" ||
    die "etcd accepts no new member: $(tail -n 1 "$LOG" | cut -c 1-300)" \
      "check all members (kubeadm-ha/docs/operate/etcd.md, \"Run etcdctl\"): each must be healthy, and none a learner"
  note "learner added"
  id=$(member_ids "$asked" "$ADDRESS")
  write_if_changed "$ETCD_MEMBER" 0600 "$CLUSTER_ID $id"
  start_once "ETCD_INITIAL_CLUSTER=$(initial_cluster "$asked")
ETCD_INITIAL_CLUSTER_STATE=existing"
  wait_for_etcd "the learner to start" learner_started "$asked" "$id" || die "the learner does not start:
$(last_errors)" "journalctl -u etcd"
  note "learner started"
  finish_learner "$asked" "$id" || die "the learner is not promoted: $(tail -n 1 "$LOG" | cut -c 1-300)" "journalctl -u etcd"
}

# finish_learner ASKED ID: waits until the learner has all data, which may take minutes, and promotes it.
finish_learner() {
  wait_until 300 "the learner to have all data" promote "$1" "$2" || return 1
  note "promoted"
}

# add_learner ASKED: adds this host as a learner, unless an earlier attempt has done so although etcdctl failed.
# While etcd has another learner, this fails without asking. etcd would refuse the request, and each refused request stays in its log, and
# costs CPU after a restart (docs/develop/design.md).
add_learner() {
  local members learner
  members=$(etcd_members "$1") || return 1
  [[ -z $(pick etcd id peer="$PEER_URL" <<<"$members") ]] || return 0
  learner=$(pick etcd peer learner=true <<<"$members")
  if [[ -n $learner ]]; then
    echo "the one at $learner is not promoted yet"
    return 1
  fi
  etcdctl_at "$1" member add "$HOST_NAME" --peer-urls="$PEER_URL" --learner
}

# verify_certificates: checks that etcd serves the certificates on disk, which it should read at every handshake.
verify_certificates() {
  wait_until 20 "the new certificates to be served" serves_new_certificates ||
    die "etcd still serves an old certificate" \
      "journalctl -u etcd; if the others are healthy: systemctl restart etcd"
}

serves_new_certificates() {
  serves_certificate 2379 server && serves_certificate 2380 peer
}

# serves_certificate PORT NAME: succeeds if etcd shows the certificate NAME.crt at that port.
serves_certificate() {
  local served
  served=$(timeout 5 openssl s_client -connect "$ADDRESS:$1" -CAfile "$ETCD_PKI/ca.crt" -cert "$ETCD_PKI/client.crt" \
    -key "$ETCD_PKI/client.key" </dev/null 2>>"$LOG" | openssl x509 -outform PEM) || return 1
  [[ $served == "$(openssl x509 -in "$ETCD_PKI/$2.crt" -outform PEM)" ]]
}
