# Some arguments of the API server, the controller manager and the scheduler point to a file, such as an audit policy. This script installs
# those files. The components only read them when they start, so a changed file calls for a restart.
# Uses lib/commands.sh (run_logged), lib/lib.sh (LOG, STATE).

# This directory has the files as the stack file wants them.
WANTED_FILES=$STATE/files
# The static pods read the files from this directory (config/sources/controlPlaneFiles.ts).
USED_FILES=/etc/kubernetes/files

# install_files DIRECTORY: replaces the files in USED_FILES with those of this directory. USED_FILES itself stays, because running static
# pods have mounted it.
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

# reads_changed_files MANIFEST: succeeds if this static pod reads USED_FILES, and the files there differ from the wanted ones.
reads_changed_files() {
  grep -qsF "$USED_FILES" "$1" && ! diff -rq "$WANTED_FILES" "$USED_FILES" >>"$LOG" 2>&1
}
