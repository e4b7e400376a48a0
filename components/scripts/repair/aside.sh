# Puts damaged files aside for `kubeadm-ha repair`, instead of deleting them. They are renamed into a directory on their own file system,
# so a repair needs no space for a copy, and `mv` brings them back. A rename also works on a disk that cannot read the files any more.
# Uses lib/commands.sh (RUN_AGAIN, run_logged), lib/lib.sh (die, note), repair/diagnose-host.sh (used_directories).

# The files go to DIRECTORY/kubeadm-ha-aside/TIME/, with one time for the whole step.
ASIDE='kubeadm-ha-aside'
printf -v ASIDE_TIME '%(%Y%m%dT%H%M%S)T' -1

# refuse_mounts PATH...: ends the step if one of the paths is a mount point, or has a mount point below it.
refuse_mounts() {
  local path mount
  for path; do
    [[ -e $path && ! -L $path ]] || continue
    mount=$(findmnt --noheadings --list --output TARGET | awk -v top="$(realpath "$path")/" 'index($0 "/", top) == 1 && !found++')
    [[ -z $mount ]] || die "$path cannot be put aside, because $mount is a mount point; no data were moved" \
      "unmount it, or move its contents away yourself, then $RUN_AGAIN"
  done
}

# put_aside DIRECTORY PATH...: moves those of the paths that exist, all of which are below the directory. It prints `aside TARGET`.
put_aside() {
  local target=$1/$ASIDE/$ASIDE_TIME path moved has_moved=no
  refuse_mounts "${@:2}"
  for path in "${@:2}"; do
    [[ -e $path || -L $path ]] || continue
    moved=$target/${path#"$1"/}
    run_logged install -d -m 0700 "$1/$ASIDE" "${moved%/*}"
    run_logged mv -T "$path" "$moved"
    has_moved=yes
  done
  [[ $has_moved == yes ]] || return 0
  note "put aside in $target: ${*:2}"
  # If the SSH connection has broken, printf fails or gets SIGPIPE. That only ends the subshell, and the repair goes on.
  (printf 'aside\t%s\n' "$target") || true
}

# report_aside ETCD-HOSTS: prints `aside TARGET` for all that repairs have put aside on this host, also those whose caller was killed.
report_aside() {
  local directory
  while read -r directory; do
    compgen -G "$directory/$ASIDE/*" | sed 's/^/aside\t/' || true
  done < <(used_directories "$1" && printf '%s\n' /etc/kubernetes /usr)
}
