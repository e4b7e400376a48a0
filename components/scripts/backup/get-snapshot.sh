# Finds the snapshot to restore on this host or in the backup repository, gets it, and checks it. FROM is the setting restore.from: a name,
# a path on this host, or `latest` for the newest snapshot. A path may also lead to a member's database.
# Uses backup/etcd-data.sh (MEMBER_DATABASE).
# Uses backup/repository.sh (cluster_id, fetch_copy, has_repository, offer_alternative_to_repository, open_repository, pick_copies).
# Uses backup/repository.sh (read_copies), backup/restore.sh (has_whole_pages, require_space).
# Uses etcd/snapshots.sh (has_valid_checksum, load_backup_settings, oldest_first, snapshot_file, snapshot_names, snapshot_revision).
# Uses lib/lib.sh (LOG, STATE, as_number, die, note).

# read_copies_for FROM: reads the repository's list, unless this host has the snapshot. For `latest`, the list is always needed.
read_copies_for() {
  offer_alternative_to_repository "set restore.from to a snapshot on this host (\`kubeadm-ha backup list\`)"
  if [[ $1 != /* ]] && ! snapshot_file "$1" >/dev/null && load_backup_settings && has_repository; then
    open_repository
    read_copies etcd
  fi
}

# chosen_snapshot FROM: prints the snapshot's name or path. For `latest`, it prints nothing if there is no snapshot.
chosen_snapshot() {
  if [[ $1 == latest ]]; then newest_snapshot; else echo "$1"; fi
}

# newest_snapshot: prints the name of the newest snapshot on this host or among the copies. Untagged copies only count if none is our own.
newest_snapshot() {
  { snapshot_names && { pick_copies name owner=own | grep . || pick_copies name; }; } | oldest_first | tail -n 1
}

# get_snapshot FROM CHOSEN FILE: puts the snapshot that chosen_snapshot has printed into the file.
get_snapshot() {
  local from=$1 chosen=$2 file=$3 path=$2 elsewhere=''
  rm -f "$file"
  if has_repository; then elsewhere=", and none of this cluster in the repository"; fi
  [[ -n $chosen ]] || die "there is no snapshot of etcd on this host$elsewhere; nothing was changed" \
    "\`kubeadm-ha backup list\` shows which host has one: set restore.host"
  if [[ $chosen == /* ]] || path=$(snapshot_file "$chosen"); then
    copy_local_snapshot "$path" "$file"
  else
    fetch_snapshot "$chosen" "$file" "$from"
  fi
}

# copy_local_snapshot PATH FILE: links or copies a snapshot on this host to the file, because the next backup may delete the original.
copy_local_snapshot() {
  [[ -f $1 ]] || die "there is no file $1 on this host; nothing was changed" "copy the snapshot to this host"
  [[ ! $1 -ef $MEMBER_DATABASE ]] || die "$1 is the database of the etcd member on this host, which may still change; nothing was changed" \
    "set restore.from: member, or name a copy of the file"
  if ! ln -L "$1" "$2" 2>>"$LOG"; then
    require_space "$STATE" "$(stat -Lc %s "$1")"
    cp "$1" "$2"
  fi
}

# fetch_snapshot NAME FILE FROM: downloads the snapshot from the repository into the file, or ends the step.
fetch_snapshot() {
  local size id whose
  has_repository || die "there is no snapshot $1 on this host; nothing was changed" \
    "\`kubeadm-ha backup list\` shows which host has it: set restore.host"
  # Of several copies with that name, the last one counts.
  read -r size id whose <<<"$(pick_copies 'bytes id owner' name="$1" | tail -n 1)"
  [[ -n $size ]] || die "there is no snapshot $1 on this host, and none of this cluster in the repository; nothing was changed" \
    "\`kubeadm-ha backup list\` shows all snapshots"
  require_space "$STATE" "$size"
  fetch_copy "$id" "$1" "$2"
  # For `latest`, an untagged copy must prove that it is ours by containing the cluster's id. Our snapshots contain the id, unless the API
  # server encrypts ConfigMaps.
  if [[ $3 == latest && $whose != own ]] && ! grep -qaF "$(cluster_id)" "$2"; then
    rm -f "$2"
    die "the newest snapshot in the repository, $1, seems to be another cluster's; nothing was changed" \
      "name one of this cluster in restore.from: \`kubeadm-ha backup list\` shows them"
  fi
}

# intact_revision FROM FILE: prints the snapshot's revision, or `damaged`. A member's database has no checksum, and only passes if FROM is
# a path.
intact_revision() {
  local revision
  if { [[ $1 == /* ]] && has_whole_pages "$2" || has_valid_checksum "$2"; } && revision=$(snapshot_revision "$2" | as_number); then
    echo "$revision"
  else
    echo damaged
  fi
}

# refuse_unusable_snapshot NAME REVISION FIX: ends the step if intact_revision has found the snapshot damaged or empty.
refuse_unusable_snapshot() {
  [[ $2 != damaged ]] || die "the snapshot $1 is damaged; nothing was changed" "$3"
  [[ $2 != 0 ]] || die "the snapshot $1 is empty; nothing was changed" "$3"
  note "the snapshot is $1, with revision $2"
}
