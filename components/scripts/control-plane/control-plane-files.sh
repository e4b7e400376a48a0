# The files that arguments of the API server, the controller manager and the scheduler name, such as an audit policy. These components read
# them only when they start.
# Uses lib/commands.sh (run_logged).

# This folder has the files as the stack file wants them.
WANTED_FILES=$STATE/files
# The static pods see them here (config/sources/controlPlaneFiles.ts).
USED_FILES=/etc/kubernetes/files

# install_files FOLDER: replaces the used files with those of the folder. USED_FILES itself stays, because running static pods have it
# mounted.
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

# reads_changed_files MANIFEST: succeeds if this static pod reads the files, and they are not the wanted ones.
reads_changed_files() {
  grep -qsF "$USED_FILES" "$1" && ! diff -rq "$WANTED_FILES" "$USED_FILES" >>"$LOG" 2>&1
}
