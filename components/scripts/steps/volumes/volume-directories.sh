# Works on the directories of local volumes on this node, for `kubeadm-ha volumes` (docs/develop/design.md#moving-a-volume). PATHS has each
# volume's live directory, such as /srv/volumes/pvc-1_shop_data. A move also uses these directories beside it, which no pod can mount:
#   .pvc-1.outgoing       on the source, while the data are copied
#   .pvc-1.sent-to-NODE   on the source, once NODE has an equal copy on its disk
#   .pvc-1.incoming       on the target, while the data are copied
#   .pvc-1.verified       on the target, once that copy is equal and on the disk, until the claim is bound there
# For each path, main calls the function for ACTION, such as volume_put_aside for `put-aside`. Its arguments are ASIDE, the start of the
# names above, such as /srv/volumes/.pvc-1, and LIVE, the path. Each action can be repeated.
# TARGET is the node to which the volumes move. The actions `look` and `measure` only report. A move takes these actions in order:
#   put-aside, send (source), receive (target)    copy the data from .outgoing to .incoming
#   digest-source, digest-copy                    print a digest of each side, which the command compares
#   approve (target), hand-over (source)          rename to .verified and .sent-to-NODE
#   activate (target), drop-source (source)       make the copy the live directory, and delete the original
# put-back (source) and drop-copy (target) cancel a move.
# Uses host/local-volumes.sh (close_volumes, lacks_volume_disk), lib/commands.sh (RUN_AGAIN), lib/flush.sh (flush_to_disk).
# Uses lib/lib.sh (WITHOUT_LOCK, die, note), lib/lock.sh (take_over_lock, use_lock), lib/wait.sh (awaiting, show_progress).
# Uses volumes/volume-archive.sh (pack_volume, unpack_volume, volume_digest).
: "${HOST_NAME:?}" "${ACTION:?}" "${PATHS:?}" "${TARGET:=}"

RUN_AGAIN="run the command again"
# For `receive`, the archive follows this script on standard input. run_step closes that input for main, so descriptor 7 keeps it open.
exec 7<&0
# The actions that only read take no lock. The others take a lock of their own, and show the user what they wait for.
case $ACTION in
  look | measure) export WITHOUT_LOCK=yes ;;
  # If another step still holds this lock, the command that started it is gone.
  *) use_lock volume-directories && take_over_lock && show_progress ;;
esac

main() {
  local paths live name
  mapfile -t paths <<<"$PATHS"
  for live in "${paths[@]}"; do
    name=${live##*/}
    [[ $live == /*/pvc-*_* && $live != */../* ]] || die "$live is no directory of a volume"
    note "$ACTION $live"
    "volume_${ACTION//-/_}" "${live%/*}/.${name%%_*}" "$live"
  done
}

# volume_look: prints as JSON which of the volume's directories this node has, and the room on their file system. isKubelets says that the
# kubelet uses the same file system. isMissing says that the disk for the volumes is not mounted.
volume_look() {
  local aside=$1 live=$2 copies=() path disk=${2%/*} size free inodes free_inodes is_kubelets=false is_missing=false
  [[ ! -d $live ]] || copies=(live)
  for path in "$aside".*; do
    [[ ! -d $path ]] || copies+=("${path#"$aside".}")
  done
  # The directory may not exist yet, so its nearest parent is measured. df prints `-` where a file system does not count inodes.
  until [[ -d ${disk:-/} ]]; do disk=${disk%/*}; done
  read -r size free inodes free_inodes < <(df -B1 --output=size,avail,itotal,iavail "${disk:-/}" | sed '1d; s/-/0/g')
  [[ $(stat -Lc %d "${disk:-/}") != "$(stat -Lc %d /var/lib/kubelet)" ]] || is_kubelets=true
  if lacks_volume_disk "${live%/*}"; then is_missing=true; fi
  jq -nc --argjson bytes "$size" --argjson freeBytes "$free" --argjson inodes "$inodes" --argjson freeInodes "$free_inodes" \
    --argjson isKubelets "$is_kubelets" --argjson isMissing "$is_missing" \
    '{copies: $ARGS.positional, disk: {$bytes, $freeBytes, $inodes, $freeInodes, $isKubelets, $isMissing}}' --args "${copies[@]}"
}

# volume_measure: prints as JSON the size of the data, with hard links counted once, and the number of devices and mounts, which an archive
# cannot carry. A running pod may delete files meanwhile.
volume_measure() {
  local aside=$1 data=$2
  [[ -d $data ]] || data=$aside.outgoing
  # find prints the type, device, inode, number of links and blocks of 512 bytes. A directory on another device is a mount, and so is a
  # volume that is no directory itself.
  { find "$data" -xdev -printf '%y %D %i %n %b\n' 2>/dev/null || true; } | awk -v own_device="$(stat -Lc %d "${aside%/*}")" '
    { type = $1; device = $2; inode = $3; links = $4 }
    type ~ /[bc]/ { devices++ }
    (type == "d" && device != own_device) || (NR == 1 && type != "d") { mounts++ }
    type == "d" || links == 1 || !counted[inode]++ { files++; blocks += $5 }
    END { printf "%.0f %d %d %d\n", blocks * 512, files, devices, mounts }' |
    jq -sc '{bytes: .[0], files: .[1], devices: .[2], mounts: .[3]}'
}

# volume_put_aside: renames the live directory, so that no new pod can mount it; a running pod keeps its mount. It also deletes the stale
# copies of earlier moves.
volume_put_aside() {
  local aside=$1 live=$2
  [[ ! -d $aside.outgoing ]] || return 0
  [[ ! -d $live ]] || rm -rf --one-file-system "$aside".sent-to-*
  rename_directory "$live" "$aside.outgoing"
}

# volume_send: waits until no container has the volume mounted, and prints its archive.
volume_send() {
  local aside=$1 live=$2 begin=$SECONDS
  # Each container has its own table of mounts, which shows the directory under its new name.
  while grep -qsF "/${aside##*/}.outgoing" /proc/[0-9]*/mountinfo; do
    ((SECONDS - begin < 120)) || die "$live is still mounted, two minutes after its pods have ended" \
      "\`grep -l ${aside##*/} /proc/*/mountinfo\` on this node shows the processes; end them, then $RUN_AGAIN"
    awaiting "the last mount of $live to end"
    sleep 0.2
  done
  pack_volume "$aside.outgoing"
}

volume_receive() {
  local aside=$1 parent=${1%/*}
  ! lacks_volume_disk "$parent" || die "the disk for $parent is not mounted" "mount it, then $RUN_AGAIN"
  volume_drop_copy "$aside"
  mkdir -p "$parent"
  close_volumes "$parent"
  mkdir -m 0700 "$aside.incoming"
  unpack_volume "$aside.incoming" <&7
}

volume_digest_source() {
  local aside=$1
  volume_digest "$aside.outgoing"
}

# volume_digest_copy: prints the copy's digest, and flushes the copy meanwhile. The digest alone does not prove that the data are on the
# disk, because it may read them from the page cache.
volume_digest_copy() {
  local aside=$1
  flush_to_disk "$aside.incoming" &
  local flush=$!
  volume_digest "$aside.incoming"
  wait "$flush" || exit 1
}

volume_approve() {
  local aside=$1
  [[ ! -d $aside.incoming ]] || rename_directory "$aside.incoming" "$aside.verified"
}

volume_hand_over() {
  local aside=$1
  [[ -d $aside.sent-to-$TARGET ]] || rename_directory "$aside.outgoing" "$aside.sent-to-$TARGET"
}

volume_activate() {
  local aside=$1 live=$2
  [[ -d $live ]] || rename_directory "$aside.verified" "$live"
}

volume_put_back() {
  local aside=$1 live=$2
  if [[ -d $aside.outgoing ]]; then
    rename_directory "$aside.outgoing" "$live"
  elif [[ ! -d $live && -d $aside.sent-to-$TARGET ]]; then
    rename_directory "$aside.sent-to-$TARGET" "$live"
  fi
}

# volume_drop_copy: deletes the target's copy. A verified copy is renamed first, so that an interruption leaves no partial copy as verified.
volume_drop_copy() {
  local aside=$1
  rm -rf --one-file-system "$aside.incoming"
  [[ -d $aside.verified ]] || return 0
  rename_directory "$aside.verified" "$aside.incoming"
  rm -rf --one-file-system "$aside.incoming"
}

volume_drop_source() {
  local aside=$1
  rm -rf --one-file-system "$aside.sent-to-$TARGET"
}

# rename_directory FROM TO: renames and flushes, because the next step of the move relies on the new name, also after a power failure.
rename_directory() {
  local said
  said=$(mv --no-target-directory "$1" "$2" 2>&1) || die "a directory could not be renamed: $said"
  sync -d "${2%/*}"
}
