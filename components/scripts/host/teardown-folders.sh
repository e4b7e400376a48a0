# How the teardown of every role removes folders, which may be mount points.

# The cleanup of each role adds to these. They are removed at the end if they are empty then.
FOLDERS=()

# empty FOLDER...: deletes their contents. The folders may be mount points or symbolic links.
empty() {
  local folder
  for folder; do
    [[ ! -d $folder ]] || attempt find -H "$folder" -mindepth 1 -xdev -delete
  done
}

# remove_folders: a mount point cannot be removed, so it gets the owner and the mode of a new file system.
remove_folders() {
  local folder
  for folder in "${FOLDERS[@]}"; do
    [[ -d $folder && -z $(ls -A "$folder") ]] || continue
    rmdir "$folder" 2>/dev/null || attempt install -d -m 0755 -o root -g root "$folder"
  done
  # The package manager removes /opt with the last package that has something there.
  mkdir -p /opt
}
