# What the steps on the hosts of an external etcd share: our record in etcd (the keys below kubeadm-ha/), the member's certificates, and its
# systemd service.
# Uses etcd/etcdctl.sh (etcd_members, etcd_record, etcdctl_at, has_data, healthy_member, recorded_etcd_members).
# Uses etcd/former-etcd.sh (refuse_former_etcd), lib/commands.sh (ETCD_IS_FULL, RUN_AGAIN, cannot_check, run_logged, run_or_die).
# Uses lib/files.sh (write_if_changed), lib/lib.sh (LOG, PKI, STATE, die), lib/members.sh (refuse_unknown_members).
# Uses lib/paths.sh (ETCD_DATA, ETCD_MEMBER, ETCD_PKI), lib/records.sh (pick), lib/reload.sh (need_reload, write_unit).
# Uses lib/wait.sh (wait_for_output).

ETCD_SETTINGS=/etc/etcd/etcd.env
ETCD_SERVICE=/etc/systemd/system/etcd.service
# The settings in this file override ETCD_SETTINGS for exactly one start. Only an initialization and a join write it (start_once).
ETCD_START=/run/kubeadm-ha/etcd-start.env
# This file has the cluster's id. It exists from the beginning of the step init-etcd to its end.
ETCD_INITIALIZING=$STATE/etcd-initializing

# is_our_etcd ADDRESS: succeeds if an etcd with this stack's CA runs there, with or without quorum. It asks the peer port, which answers
# earlier than the client port, and only speaks HTTP 1.
is_our_etcd() {
  local pki=$PKI/etcd code
  code=$(curl -s --http1.1 -o /dev/null -m 3 -w '%{http_code}' --cacert "$pki/ca.crt" \
    --cert "$pki/client.crt" --key "$pki/client.key" "https://$1:2380/version") || true
  [[ $code == 200 ]]
}

# await_healthy_member HOSTS: prints the address of a member that serves, and fails if none does in time.
await_healthy_member() {
  wait_for_output 90 "etcd's quorum" healthy_member "$1"
}

# die_without_majority HOSTS: ends the step when no member serves, and reports how many of them run.
die_without_majority() {
  local advice="bring back enough etcd members for quorum, then $RUN_AGAIN; if they are lost: kubeadm-ha/docs/repair/disaster-recovery.md"
  local name address running=() count=0
  while read -r name address; do
    count=$((count + 1))
    if is_our_etcd "$address"; then running+=("$name"); fi
  done < <(pick host 'name address' <<<"$1")
  ((${#running[@]} > 0)) || die "no etcd member answers; nothing was started" "$advice"
  die "etcd has no quorum: ${#running[@]} of the $count members in the stack file can be reached (${running[*]});\
 nothing was changed" "$advice"
}

# refuse_unknown_etcd_members ASKED NAMES: ends the step if etcd has a recorded member that is not among these names.
refuse_unknown_etcd_members() {
  local recorded
  recorded=$(recorded_etcd_members "$1")
  refuse_unknown_members "$recorded" "$2"
}

# write_etcd_record ASKED FIELD TEXT: writes the key kubeadm-ha/FIELD. It tries twice, because a leader that dies does not confirm a write.
write_etcd_record() {
  local write=(etcdctl_at "$1" put "kubeadm-ha/$2" "$3")
  "${write[@]}" >>"$LOG" 2>&1 || run_or_die "etcd does not accept a write" \
    "see that enough of its members are healthy for quorum, then $RUN_AGAIN" "${write[@]}"
}

# refuse_another_etcd ASKED: ends the step if the etcd that answers belongs to an earlier cluster of this stack, which has the same CA.
refuse_another_etcd() {
  local id
  id=$(etcd_record "$1" cluster)
  [[ -n $id ]] || die "the etcd at $1 has no record of kubeadm-ha: its initialization was interrupted; nothing was changed" \
    "put the host with that address first in etcd.hosts, then run \`pulumi up --replace '**Command::*-etcd-init'\`"
  [[ $id == "$CLUSTER_ID" ]] || die "the etcd at $1 belongs to another cluster (id $id); nothing was changed" \
    "check which machine has that address"
}

# refuse_alarms ASKED: ends the step at once if etcd has an alarm. A full store accepts no write until somebody has made room, so waiting
# would not help.
refuse_alarms() {
  local id kind name listed alarms=''
  # etcd is asked twice, because a leader that dies does not answer.
  listed=$(etcdctl_at "$1" alarm list 2>>"$LOG") || listed=$(etcdctl_at "$1" alarm list 2>>"$LOG") ||
    cannot_check "whether etcd has an alarm: $(tail -n 1 "$LOG" | cut -c 1-300)" "see that enough of its members are healthy for quorum"
  # The sed below the loop turns each line `memberID:123 alarm:NOSPACE` into `123 NOSPACE`.
  while read -r id kind; do
    [[ -n $id ]] || continue
    # An alarm has the id in decimal digits, and the list of members has it in hexadecimal ones.
    name=$(etcd_members "$1" | pick etcd name id="$(printf '%x' "$id")")
    alarms+="${alarms:+, }$kind on ${name:-the member $id}"
  done <<<"$(sed -n 's/^memberID:\([0-9]*\) *alarm:\([A-Z]*\).*/\1 \2/p' <<<"$listed")"
  case $alarms in
    "") ;;
    *NOSPACE*) die "etcd refuses all writes: alarm $alarms" "$ETCD_IS_FULL" ;;
    *) die "etcd raises an alarm: $alarms" "journalctl -u etcd there; etcd's documentation explains the alarm" ;;
  esac
}

# stored_member_id: prints the id of the member whose data this host holds, or nothing if it has no data of this cluster.
stored_member_id() {
  local cluster id
  if [[ ! -f $ETCD_MEMBER ]] || ! has_data; then return 0; fi
  # The file ETCD_MEMBER says whose data the host holds.
  read -r cluster id <"$ETCD_MEMBER"
  [[ $cluster != "$CLUSTER_ID" ]] || printf '%s' "$id"
}

# refuse_unknown_data: ends the step if this host has etcd data that this stack did not write, because those must not be deleted. Our own
# member's data pass: they are worthless once etcd has removed the member.
refuse_unknown_data() {
  refuse_former_etcd
  has_data || return 0
  # The data are ours if they belong to our member, or to an initialization of this cluster that was interrupted.
  [[ -n $(stored_member_id) || $(cat "$ETCD_INITIALIZING" 2>/dev/null) == "$CLUSTER_ID" ]] ||
    die "$ETCD_DATA already holds etcd data that this stack did not write; nothing was changed" \
      "move them away if nobody needs them, then $RUN_AGAIN"
}

# install_certificates: copies the member's certificates from kubeadm-ha's directory (PKI) to ETCD_PKI. etcd rereads them at each handshake.
install_certificates() {
  local name
  install -d -m 0755 /etc/etcd "$ETCD_PKI"
  # etcd reads its CAs only when it starts, so a new CA needs a restart. Touching the settings file asks for one: the step join-etcd
  # restarts a member that has started before that file last changed.
  if [[ -f $ETCD_SETTINGS && -f $ETCD_PKI/ca.crt ]] && ! cmp -s "$PKI/etcd/ca.crt" "$ETCD_PKI/ca.crt"; then touch "$ETCD_SETTINGS"; fi
  # Each certificate is copied right after its key, which keeps the time short in which the two do not match.
  for name in ca.crt server.key server.crt peer.key peer.crt; do install_file "$name" etcd; done
  for name in client.key client.crt; do install_file "$name" root; done
}

# install_file NAME OWNER: copies one certificate or key to etcd's directory, if its text, mode or owner differs there.
install_file() {
  local mode=0600
  if [[ $1 == *.crt ]]; then mode=0644; fi
  if cmp -s "$PKI/etcd/$1" "$ETCD_PKI/$1" &&
    [[ $(stat -c '%a %u %g' "$ETCD_PKI/$1") == "${mode#0} $(id -u "$2") $(id -g "$2")" ]]; then return; fi
  install -m "$mode" -o "$2" -g "$2" "$PKI/etcd/$1" "$ETCD_PKI/$1.new"
  mv -f "$ETCD_PKI/$1.new" "$ETCD_PKI/$1"
}

# configure_member VERSION SETTINGS UNIT: writes etcd's settings and unit, and links the programs of that release into /usr/local/bin.
configure_member() {
  local version=$1 settings=$2 unit=$3 name link program
  for name in etcd etcdctl etcdutl; do
    link=/usr/local/bin/$name program=/opt/etcd/v$version/$name
    [[ $(readlink "$link") != "$program" ]] || continue
    [[ ! -e $link || $(readlink "$link") == /opt/etcd/* ]] || die "$link is in the way: kubeadm-ha did not install it" "move it away"
    ln -sfn "$program" "$link.new"
    mv -Tf "$link.new" "$link"
  done
  write_if_changed "$ETCD_SETTINGS" 0644 "$settings"
  # systemd must also be reloaded if somebody has changed a drop-in of the unit. need_reload leaves a reminder for that.
  [[ $(systemctl show -p NeedDaemonReload --value etcd) != yes ]] || need_reload systemd
  write_unit "$ETCD_SERVICE" <<<"${unit%$'\n'}"
}

# start_etcd: starts the service without waiting, because it is only ready once etcd has found a leader. The caller waits for that.
start_etcd() {
  systemctl reset-failed etcd 2>>"$LOG" || true
  run_logged systemctl start --no-block etcd
}

# stop_external_etcd: stops our etcd service, if this host has it. It ends the step if the member still runs as the user's own service.
stop_external_etcd() {
  refuse_former_etcd
  [[ ! -f $ETCD_SERVICE ]] || run_logged systemctl stop etcd
}

# start_once SETTINGS: starts etcd with environment variables that apply to this start only.
start_once() {
  write_if_changed "$ETCD_START" 0600 "$1"
  start_etcd
}

# delete_data: deletes the member's data. Call it only when it is certain that nobody needs them.
delete_data() {
  install -d -m 0700 -o etcd -g etcd "$ETCD_DATA"
  # The directory is renamed before it is deleted, because etcd must never start with half of a member's data.
  rm -rf "$ETCD_DATA/removed"
  [[ ! -e $ETCD_DATA/member ]] || mv -T "$ETCD_DATA/member" "$ETCD_DATA/removed"
  rm -f "$ETCD_MEMBER"
  rm -rf "$ETCD_DATA/removed"
}

# last_errors: prints etcd's last two error messages.
last_errors() {
  journalctl -u etcd -n 200 -o cat --no-pager 2>/dev/null | grep -E '"level":"(fatal|error|panic)"' |
    tail -n 2 | cut -c 1-300 | sed 's/^/    /' || true
}
