# Packs, unpacks and compares the tar archive in which `kubeadm-ha volumes` moves a volume between two nodes. The archive cannot be trusted:
# a pod or a worker has chosen its contents, and root unpacks it.
# Uses lib/lib.sh (die).

# The extended attributes include the ACLs, with numeric ids.
ARCHIVE_OPTIONS=(--blocking-factor=256 --numeric-owner --xattrs --xattrs-include='*')

# pack_volume DIRECTORY: prints the archive. It has no sockets, which only exist for the program that listens at them.
pack_volume() {
  strict_tar "the volume could not be read" tar --create "${ARCHIVE_OPTIONS[@]}" --format=posix --sparse --warning=no-file-ignored -C "$1" .
}

# unpack_volume DIRECTORY < ARCHIVE: unpacks in a chroot in which tar can only write to this directory, and cannot create devices. So no
# name and no link in the archive leads to the host's files, whatever tar's version makes of it. The C library needs /proc to set modes.
unpack_volume() {
  # The chroot's root is a tmpfs in a private mount namespace, so the host's /run/kubeadm-ha stays as it is. It has only /usr, /proc and
  # the volume. `9>&-` keeps the descriptor of the step's lock out of it.
  # shellcheck disable=SC2016 # The inner shell expands these variables.
  local jail='mount -t tmpfs jail /run/kubeadm-ha
    cd /run/kubeadm-ha
    mkdir usr proc volume
    ln -s usr/bin usr/lib usr/lib64 .
    mount --bind -o ro /usr usr
    mount -t proc -o ro,subset=pid proc proc
    mount --bind "$1" volume
    mount -o remount,bind,ro .
    exec chroot . setpriv --inh-caps=-all --bounding-set=-mknod "${@:2}"'
  strict_tar "the copy could not be written" unshare --mount --pid --fork --kill-child bash -ec "$jail" - "$1" \
    tar --extract "${ARCHIVE_OPTIONS[@]}" --read-full-records --warning=no-timestamp -C /volume 9>&-
}

# volume_digest DIRECTORY: prints a digest of the names, contents, owners, modes, times and links. File systems differ in where they keep
# holes, and in the order of extended attributes, so the digest has neither.
volume_digest() {
  strict_tar "the volume could not be read" tar --create --blocking-factor=256 --numeric-owner --format=gnu --sort=name \
    --warning=no-file-ignored -C "$1" . > >(openssl dgst -sha256 -r)
}

# strict_tar WHAT COMMAND...: runs the command, and ends the step at tar's first message. tar only warns of an attribute that it cannot set,
# or of a name that it has changed, and on a full disk it would go on to the archive's end.
strict_tar() {
  local messages said='' process
  # The command keeps the step's standard input and output (through 4 and 3), and only its errors go to the descriptor `messages`.
  { exec {messages}< <(exec "${@:2}" 2>&1 <&4 >&3); } 3>&1 4<&0
  process=$!
  read -rn 400 -u "$messages" said || true
  if [[ -z $said ]] && wait "$process"; then return; fi
  kill -KILL "$process" 2>/dev/null || true
  [[ $said != *'Wrote only'* ]] || said+=': no space left on device'
  die "$1: ${said:-tar was ended}"
}
