# Finds and reads an etcd that systemd runs on this host, whatever its unit is called, for the adoption of an external etcd. It needs no
# other script.

# find_etcd_service: sets ETCD_PROCESS to the process's directory in /proc, and ETCD_PROCESS_UNIT to its unit, or fails. An etcd in a
# container or in a pod does not count.
find_etcd_service() {
  local files file
  mapfile -t files < <(grep -lxs etcd /proc/[0-9]*/comm || true)
  for file in "${files[@]}"; do
    ETCD_PROCESS=${file%/comm}
    # The unit is the last part of the process's cgroup, in the line of cgroup v2 or of systemd. A container has another root directory.
    ETCD_PROCESS_UNIT=$(sed -nE '\,^(0:|[0-9]+:name=systemd):.*\.service$, { s,.*/,,p; q; }' "$ETCD_PROCESS/cgroup" 2>/dev/null) || continue
    if [[ -n $ETCD_PROCESS_UNIT && $ETCD_PROCESS/root -ef / ]]; then return; fi
  done
  return 1
}

# etcd_variables: prints the process's environment variables that configure etcd or Go's runtime.
etcd_variables() {
  tr '\0' '\n' <"$ETCD_PROCESS/environ" | grep -E '^(ETCD_|GO[A-Z]+=)' || true
}

# etcd_configuration_file: prints the contents of the file that the process was given in place of flags, if any.
etcd_configuration_file() {
  local path
  # The path may be given as ETCD_CONFIG_FILE=PATH, --config-file=PATH or --config-file PATH, also with one dash. The last one counts.
  path=$({ etcd_variables && tr '\0' '\n' <"$ETCD_PROCESS/cmdline"; } |
    sed -nE 's/^(ETCD_CONFIG_FILE|--?config-file)=//p; /^--?config-file$/ { n; p; }' | tail -n 1)
  [[ $path == /* ]] || path=$ETCD_PROCESS/cwd/$path
  [[ ! -f $path ]] || cat "$path"
}

# etcd_data_folder: prints the process's data directory, which contains `member/`.
etcd_data_folder() {
  # The directory is found by the database that the process has open.
  find "$ETCD_PROCESS/fd" -lname '*/member/snap/db' -printf '%l\n' 2>/dev/null | sed -n '1s|/member/snap/db$||p' || true
}

# etcd_service_settings: prints all that configures the service.
etcd_service_settings() {
  systemctl cat "$ETCD_PROCESS_UNIT" 2>/dev/null
  cat "$ETCD_PROCESS/cmdline"
  etcd_variables
  etcd_configuration_file
}
