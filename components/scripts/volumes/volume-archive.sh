# Packs, unpacks and compares the tar archive in which `kubeadm-ha volumes` moves a volume between two nodes. The archive cannot be trusted:
# a pod or a worker has chosen its contents, and root unpacks it.
# Uses lib/lib.sh (die).

# The extended attributes include the ACLs, with numeric ids.
ARCHIVE_OPTIONS=(--blocking-factor=256 --numeric-owner --xattrs --xattrs-include='*')

# pack_volume DIRECTORY: prints the archive. tar leaves out sockets, which are useless without the program that listens at them.
pack_volume() {
  strict_tar "the volume could not be read" tar --create "${ARCHIVE_OPTIONS[@]}" --format=posix --sparse --warning=no-file-ignored -C "$1" .
}

# unpack_volume DIRECTORY < ARCHIVE: unpacks in a chroot in which tar can only write to this directory, and cannot create devices. So no
# name or link in the archive can lead to the host's files, even with a tar that does not check for that.
unpack_volume() {
  # `jail` is the script that builds the chroot, and runs tar in it. Its $1 is the directory, and its other arguments are tar's command.
  # The chroot's root is a tmpfs in a private mount namespace, so the host's /run/kubeadm-ha stays as it is. The root has only the volume,
  # /usr for the programs, and /proc, which the C library needs to set modes. `9>&-` closes the descriptor of the step's lock for tar.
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

# volume_digest DIRECTORY: prints a digest of the names, contents, owners, modes, times and links. It leaves out the holes of sparse files
# and the extended attributes, because file systems differ in where they keep holes, and in the order of attributes.
volume_digest() {
  strict_tar "the volume could not be read" tar --create --blocking-factor=256 --numeric-owner --format=gnu --sort=name \
    --warning=no-file-ignored -C "$1" . > >(openssl dgst -sha256 -r)
}

# strict_tar PROBLEM COMMAND...: runs the command, and ends the step with PROBLEM at tar's first message. tar's exit code is not enough: tar
# only warns if it cannot set an attribute, or has changed a name. And on a full disk it would go on to the archive's end.
strict_tar() {
  local messages said='' process
  # The command keeps the step's standard input and output (through 4 and 3), and only its errors go to the descriptor `messages`.
  { exec {messages}< <(exec "${@:2}" 2>&1 <&4 >&3); } 3>&1 4<&0
  process=$!
  # `read` returns at the first message, or when the command has ended without any.
  read -rn 400 -u "$messages" said || true
  if [[ -z $said ]] && wait "$process"; then return; fi
  kill -KILL "$process" 2>/dev/null || true
  # tar reports a full disk as "Wrote only N of M bytes".
  [[ $said != *'Wrote only'* ]] || said+=': no space left on device'
  die "$1: ${said:-tar was ended}"
}
