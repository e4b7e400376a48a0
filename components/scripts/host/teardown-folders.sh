# Unmounts and empties directories for the teardown of every role. They may be mount points, or have dead mounts below them. A mount is dead
# if its file server is gone, and any access to it then hangs.
# Uses host/teardown-limits.sh (has_timed_out, within), lib/commands.sh (attempt).

# mounts_below PREFIX: prints the mount points that begin with the prefix, each followed by a NUL, and inner ones first. It only reads the
# kernel's table, and so touches no dead mount. The table has no symbolic links, so the prefix must be a real path.
mounts_below() {
  local path
  awk '{ print $2 }' /proc/self/mounts | sort -r | while read -r path; do
    # The table writes a space as the octal escape \040. printf's %b decodes that, but needs the form \0040.
    printf -v path %b "${path//\\/\\0}"
    [[ $path != "$1"* ]] || printf '%s\0' "$path"
  done
}

# has_mounts_below PREFIX: succeeds if a mount point begins with the prefix.
has_mounts_below() {
  [[ -n $(mounts_below "$1" | tr -d '\0') ]]
}

# unmount_below PREFIX [XARGS-OPTION...]: detaches the mounts below the prefix, even if they are in use. Without its last two options,
# umount would look at the mount point, and run a helper that asks the file server.
unmount_below() {
  mounts_below "$1" | attempt xargs -0r "${@:2}" umount --lazy --no-canonicalize --internal-only
}

# empty DIRECTORY...: deletes their contents, except for what is mounted below them. The directories may be mount points or symbolic links.
empty() {
  local folder real
  for folder; do
    [[ -d $folder ]] || continue
    real=$(realpath "$folder")
    if has_mounts_below "$real/"; then empty_around_mounts "$real"; else attempt find -H "$folder" -mindepth 1 -xdev -delete; fi
  done
}

# empty_around_mounts REAL-PATH: empties the directory without touching the mounts below it. find's -xdev would hang at a dead mount, and
# would enter a volume that is a bind mount from the same disk.
empty_around_mounts() {
  local entry mount mounts kind
  mapfile -d '' mounts < <(mounts_below "$1/")
  # The patterns also match hidden entries. A mount point is skipped, an entry with a mount point further down (`parent`) is emptied in the
  # same way, and any other entry is deleted.
  for entry in "$1"/{*,.[!.]*,..?*}; do
    kind=plain
    for mount in "${mounts[@]}"; do
      [[ $mount != "$entry" ]] || continue 2
      [[ $mount != "$entry"/* ]] || kind=parent
    done
    if [[ $kind == parent ]]; then empty_around_mounts "$entry"; else attempt rm -rf --one-file-system "$entry"; fi
  done
}

# empty_in_time DIRECTORY...: empties each directory within a time limit. A large directory may take minutes, so a short test first tells
# whether its file system answers at all.
empty_in_time() {
  local folder
  for folder; do
    within 60 "the files in $folder" query_file_system "$folder"
    has_timed_out || within 600 "the files in $folder" empty "$folder"
  done
}

# query_file_system DIRECTORY: changes nothing, and always succeeds, because only a hang matters.
query_file_system() {
  [[ ! -d $1 ]] || stat -f "$1" &>/dev/null || true
}
