# Files that arguments of the API server, the controller manager and the scheduler name, such as an audit policy. These read them when
# they start.

# As they are in the stack file.
WANTED_FILES=$STATE/files
# Where the static pods see them (config/sources/controlPlaneFiles.ts).
USED_FILES=/etc/kubernetes/files

# install_files FOLDER: in place of the former ones. The folder stays: running static pods have it mounted.
install_files() {
  local name new=$USED_FILES/.new
  run_logged install -d -m 0700 "$USED_FILES"
  for name in "$1"/* "$USED_FILES"/*; do
    name=${name##*/}
    if [[ ! -f $1/$name ]]; then
      rm -f "$USED_FILES/$name"
    elif ! cmp -s "$1/$name" "$USED_FILES/$name"; then
      run_logged cp -a "$1/$name" "$new"
      run_logged mv -f "$new" "$USED_FILES/$name"
    fi
  done
}

files_changed() {
  ! diff -rq "$WANTED_FILES" "$USED_FILES" >>"$LOG" 2>&1
}
