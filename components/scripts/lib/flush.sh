# Flushes what a step and its programs have written, so that a power failure cannot undo it. kubeadm, the kubelet and containerd leave their
# files in the page cache. A marker is a file that tells the next run whether some work is done. It must never reach the disk before that
# work, so markers only change after a flush.
# Uses lib/commands.sh (RUN_AGAIN), lib/files.sh (write_file), lib/lib.sh (LIBRARY, STATE, die).

# Each of these directories may have its own disk. A plain `sync` would also wait for the pods' volumes, and for a dead NFS server. With
# this list, only a volume that shares a file system with one of the directories can delay a step.
WRITTEN_DIRECTORIES=(/boot /etc{,/kubernetes} /opt/{cni,etcd} /usr "$LIBRARY" /var/lib/{dpkg,etcd,kubelet} "$STATE")

# flush_to_disk [DIRECTORY...]: flushes the file systems of these directories, each only once. Default: WRITTEN_DIRECTORIES.
# shellcheck disable=SC2120 # other scripts pass directories
flush_to_disk() {
  local device directory said
  local -A by_device=()
  (($# > 0)) || set -- "${WRITTEN_DIRECTORIES[@]}"
  while read -r device directory; do by_device[$device]=$directory; done < <(stat -Lc '%d %n' "$@" 2>/dev/null || true)
  # Without an argument, sync would flush all file systems.
  ((${#by_device[@]} > 0)) || return 0
  said=$(sync -f "${by_device[@]}" 2>&1) ||
    die "the disk has not stored what this step wrote: $said" "check the disk (journalctl -k on this host), then $RUN_AGAIN"
}

# mark_done MARKER TEXT: writes a marker that says that work is done, unless the marker has this text already.
mark_done() {
  write_file "$1" 0600 flush_to_disk <<<"$2" || true
}

# end_work MARKER...: flushes, and then removes markers of unfinished work (unfinished-work.sh) or copies that were kept for a rollback.
end_work() {
  local marker
  # The loop only looks for a marker that exists, because otherwise no flush is needed. Then one flush serves for all.
  for marker; do
    [[ -e $marker ]] || continue
    flush_to_disk
    rm -rf "$@"
    return
  done
}
