# Writes files atomically, and keeps the files that the host had before, so that the teardown can put them back.
# Uses lib/baseline.sh (add_written_file_to_baseline), lib/lib.sh (die).

# write_file PATH MODE [COMMAND...] < TEXT: replaces the file as a whole or not at all, even if the power fails. It returns 1 if the file
# already had this text. Otherwise the optional COMMAND, such as flush_to_disk, runs just before the file is replaced. In both cases, the
# file is added to the step's baseline (baseline.sh).
write_file() {
  local path=$1 mode=$2 temporary
  add_written_file_to_baseline "$path"
  mkdir -p "${path%/*}"
  # Callers test the exit code, which disables `set -e` here, so each failure is handled explicitly.
  if ! { temporary=$(mktemp "$path.XXXXXX") && cat >"$temporary" && chmod "$mode" "$temporary"; }; then
    [[ -z $temporary ]] || rm -f "$temporary"
    die "cannot write $path"
  fi
  if cmp -s "$temporary" "$path"; then
    set_access "$mode" "$path"
    rm -f "$temporary"
    return 1
  fi
  # Without a command, "${@:3}" expands to nothing, which succeeds.
  if ! { sync -d "$temporary" && "${@:3}" && mv -f "$temporary" "$path"; }; then
    rm -f "$temporary"
    die "cannot write $path"
  fi
}

# set_access MODE PATH: sets the file's mode, and makes root its owner.
set_access() {
  [[ -O $2 && -G $2 ]] || chown 0:0 "$2"
  chmod "$1" "$2"
}

# write_if_changed PATH MODE TEXT: works like write_file, but also succeeds if the file already had this text.
write_if_changed() {
  write_file "$1" "$2" <<<"${3%$'\n'}" || true
}

# contains FILE TEXT: succeeds if the file has exactly this text.
contains() {
  cmp -s - "$1" <<<"${2%$'\n'}"
}

# is_ours FILE: succeeds if the file exists, and has the comment with which kubeadm-ha marks the files that it writes.
is_ours() {
  grep -qs 'Written by kubeadm-ha' "$1"
}

# keep_original FILE: keeps a copy of the host's own file for the teardown. An existing copy is never replaced.
keep_original() {
  if [[ ! -f $1 || -f $1.before-kubeadm-ha ]] || is_ours "$1"; then return; fi
  cp -p "$1" "$1.before-kubeadm-ha"
  sync -d "$1.before-kubeadm-ha" "${1%/*}"
}

# return_original FILE: puts the host's own file back, or deletes ours if the host had none.
return_original() {
  if [[ -f $1.before-kubeadm-ha ]]; then
    mv -f "$1.before-kubeadm-ha" "$1"
  elif is_ours "$1"; then
    rm -f "$1"
  fi
}
